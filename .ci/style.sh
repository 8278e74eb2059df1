# shellcheck shell=bash
# Checks style, types, imports, the OpenAPI document and the workflows.

job_style() {
    say 'Style'
    [ -z "$(git ls-files 'store_manager/*/my_*')" ] || fail 'files named my_* are for practice: the tests pass over them'
    make --no-print-directory lint
    check_openapi
    check_workflows
}

check_openapi() {
    say 'The OpenAPI document'
    npm --prefix .ci/redocly ci --ignore-scripts --no-progress --loglevel=error
    .venv/bin/python -m tests.support.openapi "$work/openapi.json"
    REDOCLY_TELEMETRY=off REDOCLY_SUPPRESS_UPDATE_NOTICE=true \
        .ci/redocly/node_modules/.bin/redocly lint --config .ci/redocly/redocly.yaml "$work/openapi.json"
}

check_workflows() { # Debian has no actionlint
    say 'The workflows'
    local PATH=$PATH:$work/actionlint/bin
    if ! command -v actionlint >/dev/null && command -v micromamba >/dev/null; then
        micromamba create --quiet --yes --prefix "$work/actionlint" --override-channels --channel conda-forge actionlint=1.7.12
    fi
    if command -v actionlint >/dev/null; then
        actionlint .github/workflows/*.yml
    else
        note 'The workflows were not checked: install actionlint or micromamba'
    fi
}
