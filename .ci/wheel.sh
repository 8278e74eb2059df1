# shellcheck shell=bash
# Installs a wheel as the README says, and sells with it in a folder outside the checkout.

job_wheel() {
    say 'A sale from a wheel'
    local shop=$work/shop
    local -x PIP_COMPILE=0 # most modules are never imported
    mkdir "$shop"
    build_wheel "$shop"
    install_wheel "$shop"
    start_store_by wheel env --chdir="$shop" venv/bin/store-manager run --die-with-parent
    sell_a_mouse
    for page in counter office swagger static/vendor/preact.js; do
        curl --silent --fail --output /dev/null "$store/$page" || fail "the wheel's store does not serve /$page"
    done
    stop_store
}

build_wheel() { # FOLDER
    # From a copy, because setuptools would add what an earlier build has left in build/.
    mkdir "$work/source"
    git ls-files -z --cached --others --exclude-standard \
        | tar --create --null --ignore-failed-read --files-from=- | tar --extract --directory "$work/source"
    .venv/bin/pip wheel --quiet --disable-pip-version-check --no-deps --no-build-isolation --wheel-dir "$1" "$work/source"
    rm -rf "$work/source"
}

install_wheel() { # FOLDER: the wheel says which packages it needs, and the lock file says which versions
    sed -n 's/^\([a-z].*\) \\$/\1/p' requirements-run.lock >"$work/versions.txt"
    .venv/bin/python -m venv "$1/venv"
    interruptible "$1/venv/bin/pip" install --quiet --disable-pip-version-check --constraint "$work/versions.txt" \
        "$(ls "$1"/store_manager-*.whl)[lab]"
}
