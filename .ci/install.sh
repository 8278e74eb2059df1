# shellcheck shell=bash
# Installs the programs and packages that the jobs need.

readonly node_version=26

install_all() {
    say 'Installing'
    install_languages
    begin_aside make --no-print-directory venv
    install_other_programs
    end_aside
}

install_languages() {
    local python
    python=$(<.python-version)
    command -v make >/dev/null || install_packages make
    "python$python" -c 'import ensurepip' 2>/dev/null || install_from_conda_forge python "python-gil=$python"
    [[ $(node --version 2>/dev/null) = v$node_version.* ]] || install_from_conda_forge node "nodejs=$node_version"
}

install_from_conda_forge() { # FOLDER PACKAGE: for what is newer than Debian's. It stays, because .venv links to its Python
    local prefix=$PWD/.lab/ci/$1
    if [ ! -d "$prefix" ]; then
        command -v micromamba >/dev/null || fail "this machine lacks $2: install it, or micromamba"
        micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$2"
    fi
    PATH=$prefix/bin:$PATH
}

install_other_programs() {
    local missing=()
    command -v pgrep >/dev/null || missing+=(procps)
    command -v curl >/dev/null || missing+=(curl)
    command -v openssl >/dev/null || missing+=(openssl)
    if can_install; then
        command -v caddy >/dev/null || missing+=(caddy)
        command -v promtool >/dev/null || missing+=(prometheus)
        { command -v chromium && command -v chromedriver; } >/dev/null || missing+=(chromium chromium-driver)
        command -v chromium-headless-shell >/dev/null || missing+=(chromium-headless-shell)
        command -v WebKitWebDriver >/dev/null || missing+=(webkit2gtk-driver)
        command -v Xvfb >/dev/null || missing+=(xvfb)
        command -v hledger >/dev/null || missing+=(hledger)
        command -v age >/dev/null || missing+=(age)
        command -v systemd-analyze >/dev/null || missing+=(systemd)
        command -v iptables >/dev/null || missing+=(iptables)
        engine_answers || command -v dockerd >/dev/null || missing+=(docker.io)
        command -v docker >/dev/null || missing+=(docker.io)
        docker compose version >/dev/null 2>&1 || command -v docker-compose >/dev/null || missing+=(docker-compose)
        command -v debootstrap >/dev/null || missing+=(debootstrap)
        command -v ip >/dev/null || missing+=(iproute2)
    fi
    install_packages "${missing[@]}"
}

install_packages() { # NAMES...
    [ $# -gt 0 ] || return 0
    can_install || fail "this machine lacks $*, and only root on Debian can install them here"
    echo "Installing $*"
    apt-get update -qq
    # Services of packages are not started: this run starts the engine that it needs, and ends it.
    RUNLEVEL=1 DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "$@" >"$work/apt.log" 2>&1 \
        || { tail -20 "$work/apt.log"; fail 'the packages could not be installed'; }
}

can_install() { [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; }
