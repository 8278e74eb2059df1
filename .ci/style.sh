# shellcheck shell=bash
# Checks style, types, imports and generated files.

job_style() {
    say 'Style, and whether the Postman collection matches Swagger'
    [ -z "$(git ls-files 'store_manager/*/my_*')" ] || fail 'files named my_* are for practice: the tests pass over them'
    begin_aside check_postman
    make --no-print-directory lint
    end_aside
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

check_postman() {
    make --no-print-directory postman
    git diff --exit-code -- docs/postman || fail 'docs/postman is out of date: run `make postman` and commit'
}
