# shellcheck shell=bash
# Runs the Postman collection against the store of `make run`.

readonly store=http://127.0.0.1:5000
readonly newman=docs/postman/node_modules/.bin/newman
store_pid=''

job_store() {
    say 'The store of `make run`'
    start_store postman
    run_newman
    require_newman_stops_the_second_time
    stop_store
}

start_store() { # NAME [VARIABLES OF MAKE...]
    start_store_by "$1" make --no-print-directory run "${@:2}"
}

start_store_by() { # NAME COMMAND...
    local home=$work/lab/$1 # the data of this clone stay as they are
    mkdir -p .lab/jars "$home"
    ln -s "$PWD/.lab/jars" "$home/jars"
    # The jobs check responses, not speed, and a node that has just started is slow.
    env CASSANDRA_{READ,WRITE,CONDITIONAL,SHORTAGE,PROBE}_TIMEOUT_S=10 REQUEST_TIMEOUT_S=25 \
        LAB_HOME="$home" "${@:2}" >"$work/store.log" 2>&1 &
    store_pid=$!
    wait_until 300 store_answers || { cat "$work/store.log"; fail 'the store did not open'; }
}

stop_store() {
    stop "$store_pid" 60
    store_pid=''
    wait_until 10 nothing_is_left || { pgrep -af "$work/lab"; fail '`make run` left processes behind'; }
}

store_answers() {
    .venv/bin/python -c 'import sys, urllib.request as r; r.urlopen(sys.argv[1], timeout=3)' "$store/readyz"
}

nothing_is_left() { ! pgrep -f "$work/lab" && ! store_answers; }

sell_a_mouse() {
    local product
    product=$(curl --silent --fail "$store/products?sku=MOUSE-1" | .venv/bin/python -c \
        'import json, sys; print(json.load(sys.stdin)["products"][0]["product_id"])')
    curl --silent --fail --output /dev/null "$store/sales" --header 'Content-Type: application/json' \
        --data '{"items": [{"product_id": "'"$product"'", "quantity": 1}], "payments": [{"method": "CARD"}]}'
}

run_newman() {
    make --silent docs/postman/node_modules
    "$newman" run docs/postman/store-manager.postman_collection.json --color off \
        --environment docs/postman/store-manager.postman_environment.json --env-var "baseUrl=$store" \
        --reporters cli --reporter-cli-no-success-assertions "$@"
}

require_newman_stops_the_second_time() {
    say 'The examples do not run twice'
    ! run_newman >"$work/newman.log" || fail 'the collection ran twice on one store'
    grep --quiet 'already run' "$work/newman.log" || { cat "$work/newman.log"; fail 'the collection did not say why it stopped'; }
}
