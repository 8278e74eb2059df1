# shellcheck shell=bash
# Sells and runs the unit tests on the newest Python that the store supports.

job_newest_python() {
    local version python venv=$work/newest-venv
    version=$(sed -n 's/^PYTHONS := .* //p' Makefile)
    python=python$version
    say "Python $version"
    if ! "$python" -c 'import ensurepip' 2>/dev/null; then
        command -v micromamba >/dev/null || { note "Python $version was not checked: install it or micromamba"; return; }
        micromamba create --quiet --yes --no-pyc --prefix "$work/python" --override-channels --channel conda-forge "python-gil=$version"
        python=$work/python/bin/python
    fi
    local -x PIP_COMPILE=0 # most modules are never imported
    local chosen=(VENV="$venv" PYTHON="$python")
    interruptible make --no-print-directory install "${chosen[@]}"
    start_store newest "${chosen[@]}"
    sell_a_mouse # before the tools are installed, which the store must not need
    begin_aside make --no-print-directory venv "${chosen[@]}"
    stop_store
    end_aside
    interruptible make --no-print-directory test "${chosen[@]}" TESTS=tests/unit ARGS='--fail-on-skip --quiet'
}
