#!/bin/bash
# Does the same as readiness.py on hosts without Python. systemd starts it once per connection, which is its standard
# input and output.
set -u
expected='expected /ready/<port> or /ready/<port>/<path> with a published port'
leaving=${AZURE_SWARM_LEAVING:-/run/azure-swarm/leaving}
paths=${AZURE_SWARM_READY_PATHS:-/etc/azure-swarm/ready-paths}

answer() {
    printf 'HTTP/1.1 %s\r\nContent-Type: text/plain\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s\n' \
        "$1" $((${#2} + 1)) "$2"
    exit
}

# The address that the load balancer connects to. On 127.0.0.1 Docker's proxy accepts connections even if no container
# listens.
own_address() {
    ip -o route get "$REMOTE_ADDR" | sed -n 's/.* src \([^ ]*\).*/\1/p'
}

# Print a path's HTTP status, or else open, silent or refused. The path may be empty.
request_status() {
    local status=open url="http://$address:$port$1"
    if [[ -z $1 ]]; then
        timeout 10 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$address" "$port" 2>/dev/null
    else
        status=$(curl --silent --globoff --noproxy '*' --max-time 10 -o /dev/null -w '%{http_code}' "$url")
    fi
    case $?:$status in
        0:*) echo "$status" ;;
        28:* | 124:*) echo silent ;;
        [37]:* | *:open) echo refused ;;
        *) echo open ;;
    esac
}

read -r -t 5 method path _ || exit
while read -r -t 5 header && [[ -n ${header%$'\r'} ]]; do :; done
if [[ $method != GET || ! $path =~ ^/ready/([0-9]{1,5})(/.*)?$ ]]; then
    answer '404 Not Found' "$expected"
fi
port=${BASH_REMATCH[1]} service=${BASH_REMATCH[2]:-}
# SSH, swarm's own ports and this responder, which would otherwise probe itself without end.
case $((10#$port)) in
    22 | 2377 | 7946 | 9180) answer '404 Not Found' "$expected" ;;
esac
address=$(own_address) deployed=("$service")
[[ -n $service ]] || mapfile -t deployed < <(sed -n "s/^deployed $port //p" "$paths" 2>/dev/null)
for path in "${deployed[@]:-}"; do
    for pause in 0 0.3 0.3; do
        [[ ! -e $leaving ]] || break
        sleep "$pause"
        status=$(request_status "$path")
        [[ $status == refused || ($status == open && -n $path) ]] || break
    done
    [[ ! -e $leaving ]] || answer '503 Service Unavailable' leaving
    ready='2??|[134]??|open'
    if [[ -n $service ]] || grep -qsxF "required $port $path" "$paths"; then ready='2??'; fi
    [[ $status == @($ready) ]] || answer '503 Service Unavailable' 'not ready'
done
answer '200 OK' ready
