# shellcheck shell=bash
# Checks style, types, imports and generated files.

job_style() {
    say 'Style, and whether the Postman collection matches Swagger'
    [ -z "$(git ls-files 'store_manager/*/my_*')" ] || fail 'files named my_* are for practice: the tests pass over them'
    begin_aside check_postman
    make --no-print-directory lint
    end_aside
}

check_postman() {
    make --no-print-directory postman
    git diff --exit-code -- docs/postman || fail 'docs/postman is out of date: run `make postman` and commit'
}
