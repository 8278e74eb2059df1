# shellcheck shell=bash
# Checks the images and the files of compose/.

composed=''

job_testcontainers() { # the store's image, and tests whose Cassandra testcontainers starts
    need_images
    run_container_tests
}

run_container_tests() {
    run_tests containers --cassandra=container tests/container tests/integration/http/test_store.py
}

job_images() {
    need_images
    check_files_of_compose
    start_store_of_compose
    run_container_tests
    drive_store_of_compose
}

job_containers() {
    need_images
    check_files_of_compose
    drive_nodes_of_compose
}

check_files_of_compose() { # also those that start too many nodes for this run
    say 'The files of compose'
    local files
    for files in one-node three-nodes 'three-nodes joining-node' 'three-nodes replacing-node'; do
        REPLACED=172.18.0.3 compose_of $files config --quiet || fail "compose can't read $files"
    done
}

start_store_of_compose() { # early, because a new node spends most of its first minute waiting
    export COMPOSE_PROJECT_NAME=store-manager-ci
    composed=one-node
    begin_aside compose up -d --no-build
}

drive_store_of_compose() {
    say 'The store of compose'
    end_aside
    wait_until 120 store_answers || { compose logs --tail=50; fail 'the store did not open'; }
    wait_until 60 store_is_healthy || fail "the image's own check does not call the store healthy"
    run_newman
    compose run -T --rm --no-deps store sample
    compose down --volumes --timeout 20
    composed=''
}

drive_nodes_of_compose() { # three nodes, one that is replaced, a fourth, and a store that stops with a request under way
    say 'The three nodes of compose'
    export COMPOSE_PROJECT_NAME=store-manager-ci
    composed='three-nodes joining-node'
    compose_of three-nodes up -d --no-build || { compose_of three-nodes logs --tail=50; fail 'the nodes did not start'; }
    wait_until 120 store_answers || { compose_of three-nodes logs --tail=50; fail 'the store did not open'; }
    run_newman
    compose_of three-nodes run -T --rm --no-deps store sample
    wait_until 60 system_keyspaces_are_spread || fail 'Cassandra keeps its own keyspaces in fewer copies'
    say 'An empty node takes the place of a dead one' # for minutes, it records a Paxos repair of each range of each table
    local dead_id dead
    dead_id=$(compose_of three-nodes ps --quiet cassandra-2)
    dead=$(docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$dead_id")
    compose_of three-nodes rm --stop --force cassandra-2
    docker volume rm "${COMPOSE_PROJECT_NAME}_three-nodes-2"
    REPLACED=$dead compose_of three-nodes replacing-node up -d --no-build --no-deps cassandra-2
    wait_until 900 nodes_are_up 3 || { compose_of three-nodes logs --tail=50 cassandra-2; fail 'the node was not replaced'; }
    compose_of three-nodes rm --stop --force cassandra-2
    compose_of three-nodes up -d --no-build --no-deps cassandra-2
    wait_until 180 nodes_are_up 3 || { compose_of three-nodes logs --tail=50 cassandra-2; fail 'the new node does not start as one of three'; }
    compose_of three-nodes exec -T store store-manager audit
    say 'A fourth node joins'
    compose_of $composed up -d --no-build cassandra-4
    run_newman --folder 'Daily work' --env-var allow_writes=yes --iteration-count 20 # meanwhile
    wait_until 900 nodes_are_up 4 || { compose_of $composed logs --tail=50 cassandra-4; fail 'the fourth node did not join'; }
    say 'The first node, which is its own seed, finds the others again'
    compose_of $composed restart cassandra-1
    wait_until 180 nodes_are_up 4 || fail 'the first node stays away'
    compose_of $composed exec -T store store-manager cluster note-repair --began "$(date --utc +%Y-%m-%dT%H:%M:%SZ)"
    compose_of $composed exec -T store store-manager cluster status
    compose_of $composed exec -T store store-manager audit
    say 'The store stops with a request under way'
    .venv/bin/python .ci/slow_request.py 5000 4 &
    local request_pid=$! store_id status
    store_id=$(compose_of $composed ps --quiet store)
    sleep 1
    compose_of $composed stop store
    wait "$request_pid" || fail 'the request that was under way was not finished'
    status=$(docker inspect --format '{{.State.ExitCode}}' "$store_id")
    [ "$status" = 0 ] || fail "the store ended with $status"
    compose_of $composed down --volumes
    composed=''
}

system_keyspaces_are_spread() {
    local left
    left=$(compose_of three-nodes exec -T store store-manager cluster replicate-system --dry-run) && [ -z "$left" ]
}

store_is_healthy() {
    [ "$(docker inspect --format '{{.State.Health.Status}}' "$(compose ps --quiet store)")" = healthy ]
}

nodes_are_up() { # NUMBER
    sleep 5 # each look starts two programs, which slows the nodes down
    [ "$(compose_of three-nodes exec -T store store-manager cluster status | grep -c '^UN')" = "$1" ]
}

compose() { compose_of one-node "$@"; }

compose_of() { # FILES... COMMAND...: the files by their names, up to the first word that names none
    local files=()
    while [ -f "compose/$1.yml" ]; do
        files+=(--file "compose/$1.yml")
        shift
    done
    if docker compose version >/dev/null 2>&1; then
        docker compose "${files[@]}" "$@"
    else
        docker-compose --ansi never "${files[@]}" "$@"
    fi
}
