# shellcheck shell=sh
# Functions and variables for the set-up scripts, which set $root and then read this file. All messages go to stderr, so
# that the stdout of a command is only its result.

say() {
    printf '%s\n' "$*" >&2
}

# help "$@": with --help, print the comment at the top of the script and exit.
help() {
    case ${1:-} in
        --help | -h)
            sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"
            exit 0
            ;;
    esac
}

# fail SENTENCE: print the sentence and exit.
fail() {
    say "azure-swarm: $*"
    exit 1
}

# Go, pip, Pulumi and Docker's client need a home. Users without one, such as services, get one in the checkout or
# in the cache.
if [ ! -d "${HOME:-}" ] || [ ! -w "$HOME" ]; then
    if [ -e "$root/tools/setup/run" ]; then
        export HOME="$root/.home"
    else
        [ -n "${AZURE_SWARM_CACHE:-}" ] || fail "HOME=${HOME:-} cannot be written to: set it or AZURE_SWARM_CACHE to a folder that can."
        export HOME="$AZURE_SWARM_CACHE/home"
    fi
fi
cache=${AZURE_SWARM_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/azure-swarm}
mkdir -p "$HOME" "$cache/locks" 2>/dev/null ||
    fail "$cache cannot be written to: set AZURE_SWARM_CACHE to a folder that can."

engine=unix:///var/run/docker.sock
# Docker's client would follow `docker context use`, even to a manager of a swarm. Pulumi's provider accepts no name for this
# machine's own context, so name the engine. DOCKER_CONTEXT chooses another one on purpose. Images for Azure are built
# wherever `docker` builds.
[ -n "${DOCKER_CONTEXT:-}" ] || [ "${CLOUD:-}" = azure ] || export DOCKER_HOST="${DOCKER_HOST:-$engine}"

# gRPC and Python use a proxy even for 127.0.0.1, so exclude this machine. Some programs read only the lower-case names.
[ -z "${HTTP_PROXY:-}" ] || export http_proxy="${http_proxy:-$HTTP_PROXY}"
[ -z "${HTTPS_PROXY:-}" ] || export https_proxy="${https_proxy:-$HTTPS_PROXY}"
case ${no_proxy:=${NO_PROXY:-}} in
    *127.0.0.0/8*) ;;
    *) no_proxy="localhost,127.0.0.1,127.0.0.0/8${no_proxy:+,$no_proxy}" ;;
esac
export no_proxy NO_PROXY="$no_proxy"

# step DESCRIPTION COMMAND...: run a command, and print what it does and how long it took. Show its output only on failure.
# (The shell ignores set -e in the command, so the last command of a function decides.)
step() {
    description=$1
    shift
    step_start=$(date +%s)
    step_log=$(mktemp)
    say "$description ..."
    if "$@" >"$step_log" 2>&1 </dev/null; then
        rm -f "$step_log"
        say "$description: done in $(($(date +%s) - step_start)) s"
    else
        say "$description: failed after $(($(date +%s) - step_start)) s. The last output:"
        tail -n 20 "$step_log" >&2
        rm -f "$step_log"
        fail "this step failed: $description."
    fi
}

# digest: print the SHA-256 of the input. macOS has another program for it.
digest() {
    if command -v sha256sum >/dev/null; then sha256sum; else shasum -a 256; fi | cut -d ' ' -f 1
}

# lock NAME: allow one process at a time from here to the end of the script. Close file descriptor 9, the lock, for
# background processes such as dockerd, which would keep the lock.
lock() {
    exec 9>"$cache/locks/$1"
    hold 9 LOCK_NB 2>/dev/null || step "Waiting for another run of this set-up" hold 9
}

# hold DESCRIPTOR [LOCK_NB]: lock an open file until nobody has it open. With LOCK_NB, fail instead of waiting. macOS has no
# program for this.
hold() {
    "${AZURE_SWARM_PYTHON:-python3}" -c "import fcntl; fcntl.flock($1, fcntl.LOCK_EX | fcntl.${2:-LOCK_EX})"
}

# make_work FOLDER: create $work, a temporary folder in FOLDER, and remove it when the script ends. Hold a lock:
# this also removes the folders of killed scripts.
make_work() {
    remove_work "$1"/.work.*
    work=$(mktemp -d "$1/.work.XXXXXX")
    trap 'trap "" HUP INT TERM; remove_work "$work"' EXIT
    trap 'exit 1' HUP INT TERM
}

# Go's module cache is read-only, so make it writable first.
remove_work() {
    chmod -R u+w "$@" 2>/dev/null || true
    rm -rf "$@"
}

# apt_install REASON PACKAGE...: install Debian packages. The reason is a clause such as "Docker is missing".
apt_install() {
    reason=$1
    shift
    [ "$(id -u)" = 0 ] || fail "$reason, and only root may install it: run 'sudo apt-get install $*' and try again."
    command -v apt-get >/dev/null || fail "$reason, and this machine has no apt-get: install $* and try again."
    step "Installing $*" _apt_install "$@"
}

# apt does not wait for the lock on its package lists, so take turns. Services started by packages must not keep our locks.
_apt_install() (
    hold 8
    export DEBIAN_FRONTEND=noninteractive
    apt-get -q update 8>&- 9>&-
    # An interrupted dpkg blocks apt until someone repairs it. So if the set-up ends and removes its TMPDIR, the installation
    # still finishes, and this shell keeps the locks until then.
    trap 'exit 1' HUP INT TERM
    unset TMPDIR
    # Automatic upgrades may hold dpkg's lock, especially after a boot.
    setsid --wait apt-get -q -y -o DPkg::Lock::Timeout=300 install --no-install-recommends "$@" 8>&- 9>&-
) 8>"$cache/locks/apt"

# provide_unpacked NAME WHAT PACKAGE...: unpack Debian packages and those that they need in the cache, once, and print the
# path of the command NAME that the script's own `write_command` adds to $work/NAME. Nothing is installed, so this needs no root.
provide_unpacked() {
    name=$1 what=$2
    shift 2
    # The package's libraries must match this release of the system.
    folder=$cache/$name/$(digest </etc/os-release | cut -c 1-16)
    [ -e "$folder" ] || lock "$name"
    if [ ! -e "$folder" ]; then
        mkdir -p "$cache/$name"
        make_work "$cache/$name"
        step "Unpacking $what for the tests" unpack "$@"
        write_command
        chmod +x "$work/$name/$name"
        mv "$work/$name" "$folder"
    fi
    echo "$folder/$name"
}

unpack() {
    mkdir -p "$work/lists/partial" "$work/cache/archives/partial" &&
        apt_in_work update &&
        apt_in_work --yes --download-only --no-install-recommends install "$@" &&
        for archive in "$work"/cache/archives/*.deb; do
            dpkg-deb --extract "$archive" "$work/$name" || return
        done
}

# apt-get with its own package lists and archives.
apt_in_work() {
    apt-get -q -o Debug::NoLocking=true -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work/cache" "$@"
}

# unpack_conda PACKAGE==VERSION: unpack a package of conda-forge and those that it needs into $work/packages.
unpack_conda() {
    conda=$(command -v micromamba || command -v mamba || command -v conda) ||
        fail "conda-forge's package $1 is needed: install micromamba, mamba or conda, and try again."
    step "Fetching $1 from conda-forge" \
        "$conda" create --yes --prefix "$work/packages" --override-channels -c conda-forge "$1"
}
