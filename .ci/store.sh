# shellcheck shell=bash
# Runs the Postman collection against the store of `make run`.

readonly store=http://127.0.0.1:5000
readonly newman=docs/postman/node_modules/.bin/newman
store_pid=''

job_store() {
    say 'The store of `make run`'
    # Data of its own: those of this clone stay as they are.
    mkdir -p .lab/jars "$work/lab"
    ln -s "$PWD/.lab/jars" "$work/lab/jars"
    # The collection checks responses, not speed, and a node that has just started is slow.
    env CASSANDRA_{READ,WRITE,CONDITIONAL,SHORTAGE,PROBE}_TIMEOUT_S=10 REQUEST_TIMEOUT_S=25 \
        LAB_HOME="$work/lab" make --no-print-directory run >"$work/store.log" 2>&1 &
    store_pid=$!
    wait_until 180 store_answers || { cat "$work/store.log"; fail 'the store did not open'; }
    run_newman
    require_newman_spares_a_shop
    stop "$store_pid" 60
    store_pid=''
    wait_until 10 nothing_is_left || { pgrep -af "$work/lab"; fail '`make run` left processes behind'; }
}

store_answers() {
    .venv/bin/python -c 'import sys, urllib.request as r; r.urlopen(sys.argv[1], timeout=3)' "$store/readyz"
}

nothing_is_left() { ! pgrep -f "$work/lab" && ! store_answers; }

run_newman() {
    [ -x "$newman" ] || npm --prefix docs/postman ci --ignore-scripts --no-progress --loglevel=error
    "$newman" run docs/postman/store-manager.postman_collection.json --color off \
        --environment docs/postman/store-manager.postman_environment.json --env-var "baseUrl=$store" \
        --reporters cli --reporter-cli-no-success-assertions
}

require_newman_spares_a_shop() {
    say 'The collection writes nothing into a shop with a sale'
    local product before
    product=$(curl --silent --fail "$store/products?sku=MOUSE-1" | .venv/bin/python -c \
        'import json, sys; print(json.load(sys.stdin)["products"][0]["product_id"])')
    curl --silent --fail --output /dev/null "$store/sales" --header 'Content-Type: application/json' \
        --data '{"items": [{"product_id": "'"$product"'", "quantity": 1}], "payments": [{"method": "CARD"}]}'
    before=$(curl --silent --fail "$store/products?limit=100")
    ! run_newman >"$work/newman.log" || fail 'the collection ran against a shop in use'
    grep --quiet 'This shop is in use' "$work/newman.log" || { cat "$work/newman.log"; fail 'the collection did not say why it stopped'; }
    [ "$(curl --silent --fail "$store/products?limit=100")" = "$before" ] || fail 'the collection changed a shop in use'
}
