# shellcheck shell=bash
# Reports progress, and starts and stops the processes of a run.

aside_pid='' command_pid='' part='' part_began=0
report='' # the folder in which all jobs leave their lines for the summary

say() { # NAME: begins a part of the run
    end_part
    part=$* part_began=$SECONDS
    printf '\n== %s (%d s)\n' "$part" "$SECONDS"
}

end_part() { # [REMARK]: notes how long the present part took
    [ -z "$part" ] || [ -z "$report" ] || printf '%5d s  %s%s\n' $((SECONDS - part_began)) "$part" "${1:-}" >>"$report/parts"
    part=''
}

note() { echo "$*" >>"$report/notes"; } # TEXT: adds a line to the summary

fail() {
    echo "error: $*" >&2
    exit 1
}

wait_until() { # SECONDS COMMAND...: false if the command does not succeed in time
    local end=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < end)) || return 1
        sleep 1
    done
}

stop() { # PID SECONDS: ends a process that this run started
    kill -TERM "$1" 2>/dev/null || return 0
    wait_until "$2" is_gone "$1" || kill -KILL "$1" 2>/dev/null || true
    wait "$1" 2>/dev/null || true
}

is_gone() { ! kill -0 "$1"; }

interruptible() { # COMMAND...: bash handles a signal during `wait`, but not during a command in the foreground
    local status=0
    "$@" &
    command_pid=$!
    wait "$command_pid" || status=$?
    command_pid=''
    return "$status"
}

begin_aside() { # COMMAND...: runs it in the background until `end_aside`, one at a time
    set -m # in a process group of its own, so that `clean_up` reaches its children
    "$@" >"$work/aside.log" 2>&1 &
    aside_pid=$!
    set +m
}

end_aside() {
    local status=0
    wait "$aside_pid" || status=$?
    aside_pid=''
    cat "$work/aside.log"
    return "$status"
}
