# shellcheck shell=sh
# For the scripts that build stand-ins for images of Docker Hub. They set $here to their folder and then read this file.
root=$(CDPATH= cd -- "$here/../../../.." && pwd)
unset DOCKER_CONTEXT
. "$root/azure_swarm/setup/lib.sh"

# build_missing DOCKERFILE [EDIT]: build each image that the file starts from and this machine lacks, out of the stage of the
# same name in $here/Dockerfile. EDIT is a command of sed for the file. The script's own function `prepare IMAGE` may first add
# files to the context, $work.
build_missing() {
    "$here/../build"
    mkdir -p "$cache/images"
    lock images
    make_work "$cache/images"
    cp "$here/Dockerfile" "$work"
    sed -n -e "${2:-}" -e 's/^FROM \(.*\) AS \(.*\)/\1 \2/p' "$1" | while read -r image target; do
        docker image inspect "$image" >/dev/null 2>&1 && continue
        prepare "$image"
        step "Building a stand-in for $image" env DOCKER_BUILDKIT=0 docker build -q --build-arg http_proxy \
            --build-arg https_proxy --build-arg no_proxy --target "$target" -t "$image" "$work"
    done
}

prepare() { :; }
