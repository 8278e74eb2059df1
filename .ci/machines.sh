# shellcheck shell=bash
# The images of tests/drills/drill_machines.py, whose three machines reach no registry.

job_machine_images() { # saves them in .lab/ci/machine-images.tar
    need_images
    say 'The image of a machine'
    local names=(store-manager-drill-{machine,cassandra,proxy})
    made_images+=("${names[@]}")
    # The engine of this run has no route out, so apt uses the network of this machine.
    docker build --quiet --network host --file compose/Dockerfile --tag "${names[0]}" \
        --build-arg BASE_IMAGE="$BASE_IMAGE" --build-arg PIP_NO_INDEX=1 \
        --build-arg DEBIAN_PACKAGES="$(sed -n 's/^ *DEBIAN_PACKAGES: //p' compose/machine/compose.yml)" .
    docker tag "$CASSANDRA_IMAGE" "${names[1]}"
    docker tag "$PROXY_IMAGE" "${names[2]}"
    mkdir -p .lab/ci
    docker save --output .lab/ci/machine-images.tar "${names[@]}"
}
