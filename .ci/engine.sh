# shellcheck shell=bash
# Provides a container engine and the images. An image that can't be pulled is built from packages.

readonly base_tar=.lab/ci/debian-with-python.tar
engine_pid='' wheels_made=''
made_images=()

need_images() { # afterwards an engine has STORE_IMAGE, CASSANDRA_IMAGE and PROXY_IMAGE
    start_engine
    make_images
}

engine_answers() { [ -z "${CI_ISOLATED:-}" ] && docker info >/dev/null 2>&1; }

start_engine() {
    if engine_answers; then
        say 'The container engine of this machine answers'
        return
    fi
    can_install || fail 'no container engine answers, and only root on Debian can start one: name the other jobs'
    say 'Starting a container engine'
    export DOCKER_HOST=unix://$work/docker.sock
    export TESTCONTAINERS_RYUK_DISABLED=true # all containers end with this engine
    # Containers reach each other and are reached on loopback; the machine's packet filter stays as it is.
    dockerd --host "$DOCKER_HOST" --data-root "$work/data" --exec-root "$work/exec" --pidfile "$work/docker.pid" \
        --iptables=false --ip6tables=false --ip-forward=false --ip-masq=false >"$work/engine.log" 2>&1 &
    engine_pid=$!
    wait_until 60 docker info || { tail -20 "$work/engine.log"; fail 'the container engine did not start'; }
}

stop_engine() {
    stop "$engine_pid" 60
    ip link delete docker0 2>/dev/null
    findmnt --noheadings --list --output TARGET | grep "^$work/" | xargs --no-run-if-empty umount --lazy
}

make_images() {
    export CASSANDRA_IMAGE=${CASSANDRA_IMAGE:-cassandra:4.1.12} BASE_IMAGE=${BASE_IMAGE:-python:3.14-slim}
    export STORE_IMAGE=store-manager-ci PROXY_IMAGE=${PROXY_IMAGE:-caddy:2} DOCKER_BUILDKIT=0
    has_image "$BASE_IMAGE" || make_base_image
    has_image "$CASSANDRA_IMAGE" || make_cassandra_image
    has_image "$PROXY_IMAGE" || make_proxy_image
    say 'The image of the service'
    # Containers know neither the registry nor whom it trusts: what they install is brought from outside, by hash.
    wheels_made=yes
    made_images+=("$STORE_IMAGE")
    .venv/bin/pip download --quiet --require-hashes --only-binary :all: --requirement requirements.lock --dest compose/wheels
    .venv/bin/python -m store_manager.vendor
    docker build --quiet --file compose/Dockerfile --tag "$STORE_IMAGE" \
        --build-arg BASE_IMAGE="$BASE_IMAGE" --build-arg PIP_NO_INDEX=1 .
}

has_image() {
    docker image inspect "$1" >/dev/null 2>&1 && return
    [ -z "${CI_ISOLATED:-}" ] && timeout 300 docker pull --quiet "$1" 2>/dev/null
}

gather_base() { # Debian with Python, for where the official image can't be pulled
    [ ! -f "$base_tar" ] || return 0
    debootstrap --variant=minbase bookworm "$work/root" || return
    .venv/bin/python -m tests.support.hosting.guest_python "$work/root" || return
    rm -rf "$work/root"/var/cache/apt/archives/*.deb "$work/root"/var/lib/apt/lists/*
    mkdir -p "$(dirname "$base_tar")"
    tar --create --directory "$work/root" --file "$work/bookworm.tar" . || return
    mv "$work/bookworm.tar" "$base_tar"
    rm -rf "$work/root"
}

make_base_image() {
    say "$BASE_IMAGE cannot be pulled: Debian with Python instead"
    BASE_IMAGE=store-manager-ci-base
    made_images+=("$BASE_IMAGE")
    gather_base >"$work/base.log" 2>&1 || { tail -20 "$work/base.log"; fail 'debootstrap failed'; }
    docker import "$base_tar" "$BASE_IMAGE"
}

make_cassandra_image() {
    say "$CASSANDRA_IMAGE cannot be pulled: the one of .ci/cassandra instead"
    # On an engine that others use, nobody shall take it for the official one.
    [ -n "$engine_pid" ] || CASSANDRA_IMAGE=store-manager-ci-cassandra
    made_images+=("$CASSANDRA_IMAGE")
    .venv/bin/python .ci/cassandra/gather.py .lab/jars "$work/cassandra"
    docker build --quiet --tag "$CASSANDRA_IMAGE" --build-arg BASE_IMAGE="$BASE_IMAGE" "$work/cassandra"
}

make_proxy_image() {
    say "$PROXY_IMAGE cannot be pulled: the Caddy of this machine instead"
    PROXY_IMAGE=store-manager-ci-caddy
    made_images+=("$PROXY_IMAGE")
    mkdir "$work/caddy"
    cp .ci/caddy/Dockerfile "$(command -v caddy)" "$work/caddy"
    docker build --quiet --tag "$PROXY_IMAGE" --build-arg BASE_IMAGE="$BASE_IMAGE" "$work/caddy"
}

remove_engine_and_images() {
    if [ -n "$engine_pid" ]; then
        stop_engine
    elif [ ${#made_images[@]} -gt 0 ]; then
        docker image rm --force "${made_images[@]}" >/dev/null
    fi
    [ -z "$wheels_made" ] || rm -rf compose/wheels
}
