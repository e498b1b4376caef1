# shellcheck shell=sh
# Provides Go to the set-up scripts that build programs of ours. They read lib.sh first.

# For machines with an older Go: a release as a Go module, with its hashes from Go's checksum database.
go_release=1.26.11
go_x86_64=h1:KyINmJ/FQdKRmDYGuTAAXkumyeR2DyUlSNHZj7XaLFg=
go_aarch64=h1:GFS9FmglLJxMwOSuun3qb8tBjpr8ibzOkt8tBrRLrnk=

# provide_go FOLDER NAME: put a `go` on PATH that can build the module in FOLDER, and do not let it download another. NAME is
# what needs it.
provide_go() {
    if ! go=$(find_go "$(sed -n 's/^go //p' "$1/go.mod")"); then
        # These caches take gigabytes, so keep them in the temporary folder.
        export GOPATH="$work/gopath" GOCACHE="$work/gocache"
        command -v go >/dev/null || apt_install "Go is needed to build $2, and is missing" \
            golang-go ca-certificates
        step "Fetching Go $go_release" fetch_go
        go=$work/go/bin/go
    fi
    export PATH="$(dirname "$go"):$PATH" GOTOOLCHAIN=local CGO_ENABLED=0
}

# find_go VERSION: print the path of a `go` that is new enough without downloading another toolchain.
find_go() {
    for go in go /usr/local/go/bin/go /usr/lib/go/bin/go; do
        version=$(GOTOOLCHAIN=local "$go" env GOVERSION 2>/dev/null) || continue
        newest=$(printf '%s\n' "go$1" "$version" | sort -V | tail -n 1)
        if [ "$newest" = "$version" ]; then
            command -v "$go"
            return
        fi
    done
    return 1
}

# Any Go can download a newer one as a module. Compare its hash with the pinned one before running it.
fetch_go() {
    case $(uname -m) in
        x86_64) architecture=amd64 && sum=$go_x86_64 ;;
        aarch64) architecture=arm64 && sum=$go_aarch64 ;;
        *) echo "There is no pinned Go for $(uname -m): install Go $go_release or newer and try again."; return 1 ;;
    esac
    toolchain=$(fetch_module "golang.org/toolchain@v0.0.1-go$go_release.linux-$architecture" "$sum") || return
    ln -s "$toolchain" "$work/go"
    # Modules do not preserve executable bits.
    chmod +x "$work"/go/bin/* "$work"/go/pkg/tool/*/*
}

# fetch_module MODULE@VERSION HASH: download a module, and print its folder if it has the pinned hash.
fetch_module() {
    GOTOOLCHAIN=local GOFLAGS=-modcacherw go mod download -json "$1" >"$work/module.json" ||
        { cat "$work/module.json" >&2; return 1; }
    grep -qF "\"Sum\": \"$2\"" "$work/module.json" || { say "The hash of $1 is not the pinned one."; return 1; }
    sed -n 's/^\t"Dir": "\(.*\)".*/\1/p' "$work/module.json"
}
