# Prepares a shell (bash, with curl) for the labs, from the checkout, while `make run NODES=3` runs in another one:
#     . docs/labs/prepare.sh

. .venv/bin/activate
store=${store:-http://127.0.0.1:5000}       # where the store is
other_port=${other_port:-5001}              # where labs that need a second store start it
other=http://127.0.0.1:$other_port
export no_proxy="${no_proxy:+$no_proxy,}127.0.0.1" # curl would ask a proxy otherwise
lab="store-manager lab --name store-3"      # the nodes of `make run NODES=3`
eval "$($lab settings)"                     # and how they are reached
scripts=$PWD/docs/labs

show() { # [--via NODE] CALL: runs a cqlengine call, and prints its CQL, the nodes that answered, and its result
    python "$scripts/show.py" "$@"
}

copies() { # PRODUCT...: prints which nodes have each product in their own files
    python "$scripts/ask_nodes.py" copies "$@"
}

call() { # METHOD PATH [BODY]: calls the store and prints the answer
    curl -sS -X "$1" "$store$2" ${3:+-H 'Content-Type: application/json' -d "$3"}
}

status() { # METHOD URL [CURL'S OPTIONS]: prints the status of an answer and, if it may be stale, that
    curl -sS -o /dev/null -D - -X "$1" "$2" "${@:3}" | tr -d '\r' | awk '
        BEGIN { code = "000" }
        /^HTTP\// { code = $2; stale = "" }
        tolower($0) == "possibly-stale: true" { stale = ", possibly stale" }
        END { print code stale }'
}

pick() { # EXPRESSION: prints what it makes of the JSON `answer` that is piped in
    python3 -c 'import json, sys; answer = json.load(sys.stdin); print(eval(sys.argv[1]))' "$1"
}

new_product() { # NAME: creates a product, of which there are ten, and prints its id
    local id
    id=$(call POST /products "{\"name\": \"$1\", \"sku\": \"$1-$(date +%s%N)\", \"price\": \"1.00\"}" | pick 'answer["product_id"]')
    call PUT "/stocks/$id" '{"quantity": 10}' >/dev/null
    echo "$id"
}

fixed_products() { # NAME...: creates these products unless they exist, and prints their ids. A name always gets the same id
    local name
    for name in "$@"; do
        curl -sS "$store/products" -H "Idempotency-Key: lab-$name" -H 'Content-Type: application/json' \
            -d "{\"name\": \"$name\", \"sku\": \"lab-$name\", \"price\": \"1.00\"}" | pick 'answer["product_id"]'
    done
}

new_products() { # COUNT: creates as many products, and prints their ids
    local number
    for number in $(seq "$1"); do new_product lamp; done
}

read_each() { # STORE PRODUCT...: reads each product, and counts how the calls ended
    local product
    for product in "${@:2}"; do status GET "$1/products/$product"; done | sort | uniq -c
}

buy() { # STORE PRODUCT QUANTITY: orders so many of a product, and prints how the call ended
    local user
    user=$(call GET '/users?limit=1' | pick 'answer["users"][0]["user_id"]')
    status POST "$1/orders" -H 'Content-Type: application/json' \
        -d "{\"user_id\": \"$user\", \"items\": [{\"product_id\": \"$2\", \"quantity\": $3}]}"
}

buy_ten() { # STORE PRODUCT: orders ten of a product, and prints how the call ended
    buy "$1" "$2" 10
}

order_during() ( # PRODUCT COMMAND...: orders one unit each second until the command has ended, and counts the orders
    accepted=0 failed=0
    "${@:2}" &
    while kill -0 $! 2>/dev/null; do
        if [ "$(buy "$store" "$1" 1)" = 201 ]; then accepted=$((accepted + 1)); else failed=$((failed + 1)); fi
        sleep 1
    done
    wait $! && echo "$accepted orders accepted, $failed failed"
)

trace() { # PRODUCT LEVEL: reads a product at a consistency level, and tells which replicas were asked
    call GET "/cluster/trace/$1?level=$2"
}

token_of() { # PRODUCT: prints its key and its token
    trace "$1" ONE | pick '"key {key} has the token {token}".format(**answer)'
}

replicas_of() { # PRODUCT: prints the addresses of its replicas, beginning with the owner of its token
    trace "$1" ONE | pick '" then ".join(part["address"] for part in answer["replicas"])'
}

count_asked() { # PRODUCT LEVEL: reads a product at a consistency level, and prints how many replicas were asked
    trace "$1" "$2" | pick '[part["asked"] for part in answer["replicas"]].count(True)'
}

start_other() { # COMMAND...: starts a second store in the background
    if (: <>"/dev/tcp/127.0.0.1/$other_port") 2>/dev/null; then
        echo "Port $other_port is in use. Choose another one, then repeat this step: other_port=5002; . docs/labs/prepare.sh" >&2
        return 1
    fi
    HTTP_PORT=$other_port "$@" >/dev/null 2>&1 &
}

wait_until() { # COMMAND, as one word: repeats it each second until it succeeds
    until eval "$1" >/dev/null 2>&1; do sleep 1; done
}

is_down() { # NODE: succeeds when all other nodes take it for dead
    python "$scripts/ask_nodes.py" is-down "$1"
}

all_up() { # succeeds when every node answers the store
    call GET /cluster | pick 'all(node["state"] == "UP" for node in answer["nodes"]) or exit(1)'
}

hints() { # stored|replayed: prints how many hints the nodes have stored or replayed so far, and fails if none
    store-manager cluster healing --json | pick "sum(node['hints_$1'] for node in answer.values()) or exit(1)"
}

wait_for_replay() { # until every node has replayed its own hints. An expired hint is never replayed, so it ends after a minute
    wait_until 'hints replayed'
    local end=$((SECONDS + 60)) is_done="all(one['hints_replayed'] >= one['hints_stored'] for one in answer.values())"
    wait_until "((SECONDS > $end)) || store-manager cluster healing --json | pick \"$is_done or exit(1)\""
}

alone() { # NODE COMMAND...: stops the two other nodes, runs the command, and starts them again
    local node others
    others=$(seq 3 | grep -v "$1")
    for node in $others; do $lab stop "$node"; done
    for node in $others; do wait_until "is_down $node"; done
    "${@:2}"
    for node in $others; do $lab start "$node"; done
    wait_until all_up
}

read_stock() { # PRODUCT: asks the store for a stock at ONE, and prints how the call ended and the quantity
    wait_until "status GET $store/stocks/$1 -H 'Consistency-Level: ONE' | grep 200"
    status GET "$store/stocks/$1" -H 'Consistency-Level: ONE'
    curl -sS "$store/stocks/$1" -H 'Consistency-Level: ONE' | pick 'answer["quantity"]'
}

ask_alone() { # NODE PRODUCT: reads the stock of a product while only this node is up
    alone "$1" read_stock "$2"
}

start_afresh() { # once Ctrl-C has ended the store: ends what a lab has left in this shell, and removes the nodes' data
    kill $(jobs -p) 2>/dev/null || true
    store-manager reset --nodes 3 "$@"
}
