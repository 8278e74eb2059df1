# shellcheck shell=bash
# Runs the benchmarks and fault drills briefly on three nodes. Their checks count; their figures do not.

job_chaos() {
    say 'One minute of chaos'
    interruptible make --no-print-directory chaos ARGS='--seconds 60 --calm 5 --seed ci'
}

job_short_forms() {
    begin_short_forms
    run_short_benchmarks
    run_short_faults
    end_short_forms
}

begin_short_forms() {
    say 'Starting the nodes of all short forms'
    export BENCHMARK_CLUSTER=short-forms
    short_forms up --nodes 3 --network 127.0.10 --heap-mb 768 # they get some 200 tables
}

run_short_benchmarks() {
    export BENCHMARK_KEYSPACE=sales
    run_short bench '--seconds 1 --repeat 1 --buyers 16 --processes 1'
    run_short bench-million '--sales 500 --samples 5'
}

run_short_faults() {
    # Failover and chaos audit their keyspace, and the benchmarks have reserved units without orders in theirs.
    export BENCHMARK_KEYSPACE=faults
    run_short failover --short
    run_short chaos '--seconds 15 --calm 1'
    run_short schema-drill --short
}

short_forms() { .venv/bin/store-manager lab --home .lab --name "$BENCHMARK_CLUSTER" "$@"; }

end_short_forms() {
    short_forms down
    rm -rf ".lab/${BENCHMARK_CLUSTER:?}"
    unset BENCHMARK_CLUSTER BENCHMARK_KEYSPACE
}

run_short() { # COMMAND ARGS
    say "The short form of \`make $1\`"
    make --no-print-directory "$1" ARGS="$2" || { echo "error: \`make $1 ARGS=\"$2\"\` failed" >&2; return 1; }
}
