# The same checks as `make lint`, before each commit, by the tools of the virtual environment: nothing is downloaded.
# To switch them on: make venv && .venv/bin/pre-commit install
default_install_hook_types: [pre-commit]
repos:
  - repo: local
    hooks:
      - id: ruff-check
        name: ruff check
        entry: .venv/bin/ruff check --force-exclude
        language: system
        types_or: [python, pyi]
      - id: ruff-format
        name: ruff format
        entry: .venv/bin/ruff format --check --force-exclude
        language: system
        types_or: [python, pyi]
      - id: mypy
        name: mypy
        entry: .venv/bin/mypy
        language: system
        types_or: [python, pyi]
        pass_filenames: false
      - id: lint-imports
        name: lint-imports
        entry: .venv/bin/lint-imports
        language: system
        types_or: [python, pyi]
        pass_filenames: false
      - id: lint-pages
        name: tsc and Biome
        entry: make lint-pages
        language: system
        files: ^(store_manager/web|tests/js)/
        pass_filenames: false
