#!/bin/sh
# Writes what only root can see into a file, which the exporter of this host reads. So nothing new listens on the network,
# and no container needs Docker's socket. Managers also report on the swarm.
# With the argument `tasks`, it only prints what `list_tasks` finds. `make fit` runs it that way on any host.
set -u

CGROUPS=${CGROUPS:-/sys/fs/cgroup}
DATA_DISK=${DATA_DISK:-/var/lib/azure-swarm/volumes}
REBOOT_REQUIRED=${REBOOT_REQUIRED:-/run/reboot-required}

# A line for each task: container, service, the time, its processor seconds so far, its memory now and at most, and when it
# was created. Memory is without the cache that the kernel can drop, as in `docker stats`.
list_tasks() {
    label=com.docker.swarm.service.name
    containers=$(timeout 10 docker ps --no-trunc --filter "label=$label" \
        --format "{{.ID}} {{.Label \"$label\"}} {{.CreatedAt}}") || return
    echo "$containers" | while read -r id service created; do
        [ "$id" ] || continue
        # Version 2 of cgroups has one folder for a container, version 1 one for each controller.
        for folder in "$CGROUPS"/*/*"$id"* "$CGROUPS"/cpuacct/*/*"$id"* "$CGROUPS"/memory/*/*"$id"*; do
            [ -d "$folder" ] && cd "$folder" && grep -sH '' cpu.stat cpuacct.usage memory.stat \
                memory.current memory.usage_in_bytes memory.peak memory.max_usage_in_bytes
        done | awk -F '[: ]' -v task="$id $service $(date +%s.%N)" -v created="$created" '
            /^cpu.stat:usage_usec / { seconds = $3 / 1e6 }
            /^cpuacct.usage:/ { seconds = $2 / 1e9 }
            /^memory.stat:(total_)?inactive_file / { cache = $3 }
            /^memory.(current|usage_in_bytes):/ { now = $2 }
            /^memory.(peak|max_usage_in_bytes):/ { most = $2 }
            END { if (most < now) most = now
                if (now > cache) printf "%s %.3f %.0f %.0f %s\n", task, seconds, now - cache, most - cache, created }'
    done
}

# Of each service, the task that has used most since the last round. A series for each container would let a service that
# restarts all the time fill Prometheus.
list_use() {
    touch use
    mv use use.before
    list_tasks >use
    awk 'FILENAME == "use.before" { time[$1] = $3; seconds[$1] = $4; next }
        $5 > memory[$2] { memory[$2] = $5 }
        $1 in time && $3 > time[$1] { used = ($4 - seconds[$1]) / ($3 - time[$1]); if (used >= cpus[$2]) cpus[$2] = used }
        END { for (service in cpus) printf "azure_swarm_task_cpus{service=\"%s\"} %.4f\n", service, cpus[service]
            for (service in memory) printf "azure_swarm_task_memory_bytes{service=\"%s\"} %.0f\n", service, memory[service] }
        ' use.before use
}

# The exporter cannot see the data disk: a mount in its container would keep the disk busy when it moves to another host.
# Writes fail when either the space or the inodes run out. As in `df`, the space that is reserved for root is not free.
list_data_disk() {
    mountpoint -q "$DATA_DISK" || return 0
    timeout 10 df --output=used,avail,iused,iavail "$DATA_DISK" | awk 'NR == 2 {
        printf "azure_swarm_data_disk_used_ratio{resource=\"space\"} %.4f\n", $1 / ($1 + $2)
        printf "azure_swarm_data_disk_used_ratio{resource=\"inodes\"} %.4f\n", $3 / ($3 + $4) }'
}

# The proxy serves these only on its own loopback address, where no application can read them (METRICS_PORT in
# azure_swarm/sites/backends.py).
list_requests() {
    proxy=$(timeout 10 docker ps --quiet --filter label=com.docker.swarm.service.name=sites_proxy | head -n 1)
    [ -z "$proxy" ] || timeout 10 docker exec "$proxy" wget -q -Y off -O - http://127.0.0.1:61083/metrics |
        grep '^traefik_router_request\(s_total\|_duration_seconds_bucket\){'
}

# A one-off job without a job mode stays at 0/1 when it has finished. It has no port, and either never restarts, or has the
# name of a job. A worker that has exited with 0 is missing.
list_missing_tasks() {
    # shellcheck disable=SC2086  # a list
    {
        timeout 10 docker service inspect $1 \
            --format 'spec {{.Spec.Name}} {{len .Endpoint.Ports}} {{with .Spec.TaskTemplate.RestartPolicy}}{{.Condition}}{{end}}'
        # Such as `task shop_web.1 Running 2 hours ago`, with the newest task of each slot first.
        timeout 10 docker service ps --format 'task {{.Name}} {{.CurrentState}}' $1
        # Such as `count shop_web 1/2`, or `count shop_web 1/2 (max 1 per node)`. Job modes have other words behind it.
        timeout 10 docker service ls --format 'count {{.Name}} {{.Replicas}}'
    } | awk '
        $1 == "spec" && !$3 {
            is_done[$2] = $4 == "none" || ($4 == "on-failure" && $2 ~ /_(.*[_-])?(migrat|init|setup|create|bootstrap|seed)/) }
        $1 == "task" && !seen[$2]++ && $3 != "Complete" { sub(/\.[^.]*$/, "", $2); is_done[$2] = 0 }
        $1 == "count" && (NF == 3 || $4 == "(max") && !is_done[$2] {
            split($3, tasks, "/"); print "azure_swarm_missing_tasks{service=\"" $2 "\"}", tasks[2] - tasks[1] }'
}

list_metrics() {
    curl -fsS --max-time 5 http://127.0.0.1:9323/metrics | grep -E '^(# (HELP|TYPE) )?(engine|swarm)_'
    for name in swarm-node swarm-root-ca; do
        end=$(openssl x509 -noout -enddate -in "/var/lib/docker/swarm/certificates/$name.crt") &&
            echo "azure_swarm_certificate_expiry_seconds{certificate=\"$name\"} $(date -d "${end#notAfter=}" +%s)"
    done
    list_use
    list_data_disk
    [ ! -e "$REBOOT_REQUIRED" ] || echo 'azure_swarm_reboot_required 1'
    labels='host="{{.Hostname}}",status="{{.Status}}",availability="{{.Availability}}",manager="{{.ManagerStatus}}"'
    timeout 10 docker node ls --format "azure_swarm_node{$labels} 1" || return 0
    services=$(timeout 10 docker service ls --quiet)
    list_missing_tasks "$services"
    # Such as `shop_web.1 Failed 12 seconds ago`. Swarm remembers five tasks for each that runs.
    # shellcheck disable=SC2086  # a list
    timeout 10 docker service ps --filter desired-state=shutdown --format '{{.Name}} {{.CurrentState}}' \
        $services | awk '/ (Failed|Rejected) .*(second|minute)s? ago/ && !/ [1-9][0-9] minutes/ {
        sub(/\.[^.]*$/, "", $1); count[$1]++ }
        END { for (service in count) print "azure_swarm_failed_tasks{service=\"" service "\"}", count[service] }'
}

if [ "${1:-}" = tasks ]; then
    list_tasks
    exit
fi

while :; do
    # In one step, since the exporter may be reading the file.
    list_requests 2>/dev/null >new
    mv new requests.prom
    list_metrics 2>/dev/null >new && mv new azure-swarm.prom
    sleep 20
done
