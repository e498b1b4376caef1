# Sets off each alert of stacks/monitoring. `promtool test rules` runs it.
rule_files: [../../stacks/monitoring/alerts.yml, ../../stacks/monitoring/job-alerts.yml]
evaluation_interval: 1m

tests:
  - name: a swarm of three managers of which one is unreachable, and a worker is down
    interval: 1m
    input_series:
      - {series: 'azure_swarm_node{host="m0",status="Ready",manager="Leader",instance="a"}', values: 1x30}
      - {series: 'azure_swarm_node{host="m0",status="Ready",manager="Leader",instance="b"}', values: 1x30}
      - {series: 'azure_swarm_node{host="m1",status="Ready",manager="Reachable",instance="a"}', values: 1x30}
      - {series: 'azure_swarm_node{host="m2",status="Ready",manager="Reachable",instance="a"}', values: 1x9 _x20}
      - {series: 'azure_swarm_node{host="m2",status="Down",manager="Unreachable",instance="a"}', values: _x9 1x20}
      - {series: 'azure_swarm_node{host="w0",status="Down",manager="",instance="a"}', values: _x9 1x20}
    alert_rule_test:
      - {alertname: QuorumAtRisk, eval_time: 9m}
      - alertname: QuorumAtRisk
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: If one more manager fails, the swarm cannot change anything; or no manager answers.
      - {alertname: HostDown, eval_time: 9m}
      - alertname: HostDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, host: m2}
            exp_annotations: {summary: Host m2 does not answer the managers.}
          - exp_labels: {severity: critical, host: w0}
            exp_annotations: {summary: Host w0 does not answer the managers.}

  - name: five managers of which one is unreachable
    interval: 1m
    input_series:
      - {series: 'azure_swarm_node{host="m0",manager="Leader"}', values: 1x30}
      - {series: 'azure_swarm_node{host="m1",manager="Reachable"}', values: 1x30}
      - {series: 'azure_swarm_node{host="m2",manager="Reachable"}', values: 1x30}
      - {series: 'azure_swarm_node{host="m3",manager="Reachable"}', values: 1x30}
      - {series: 'azure_swarm_node{host="m4",manager="Unreachable"}', values: 1x30}
    alert_rule_test:
      - {alertname: QuorumAtRisk, eval_time: 30m}

  - name: the only manager answers, and then no longer
    interval: 1m
    input_series:
      - {series: 'azure_swarm_node{host="m0",status="Ready",manager="Leader"}', values: 1x20 stale}
    alert_rule_test:
      - {alertname: QuorumAtRisk, eval_time: 20m}
      - alertname: QuorumAtRisk
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: If one more manager fails, the swarm cannot change anything; or no manager answers.

  - name: a disk fills up, and another does not
    interval: 1m
    input_series:
      - {series: 'node_uname_info{instance="a",nodename="worker-0"}', values: 1x30}
      - {series: 'node_uname_info{instance="b",nodename="worker-1"}', values: 1x30}
      # 50 of 150 are for root.
      - {series: 'node_filesystem_size_bytes{instance="a",mountpoint="/etc/hostname"}', values: 150x30}
      - {series: 'node_filesystem_size_bytes{instance="b",mountpoint="/etc/hostname"}', values: 150x30}
      - {series: 'node_filesystem_free_bytes{instance="a",mountpoint="/etc/hostname"}', values: 70x9 60x20}
      - {series: 'node_filesystem_free_bytes{instance="b",mountpoint="/etc/hostname"}', values: 70x30}
      - {series: 'node_filesystem_avail_bytes{instance="a",mountpoint="/etc/hostname"}', values: 20x9 10x20}
      - {series: 'node_filesystem_avail_bytes{instance="b",mountpoint="/etc/hostname"}', values: 20x30}
    alert_rule_test:
      - {alertname: DiskFull, eval_time: 9m}
      - alertname: DiskFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, mountpoint: /etc/hostname, nodename: worker-0}
            exp_annotations: {summary: The disk of host worker-0 is 90% full.}

  - name: a certificate is not renewed
    interval: 1d
    input_series:
      - {series: 'node_uname_info{instance="a",nodename="worker-0"}', values: 1x30}
      # Ten days after the start.
      - {series: 'azure_swarm_certificate_expiry_seconds{instance="a",certificate="swarm-node"}', values: 864000x30}
    alert_rule_test:
      - {alertname: CertificateExpires, eval_time: 2d}
      - alertname: CertificateExpires
        eval_time: 4d
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, certificate: swarm-node, nodename: worker-0}
            exp_annotations: {summary: The swarm-node certificate of worker-0 ends in 6d 0h 0m 0s.}

  - name: a service fails, and another waits for a host
    interval: 1m
    input_series:
      # Two managers count the same tasks.
      - {series: 'azure_swarm_failed_tasks{service="shop_web",instance="a"}', values: 2x5 4x20}
      - {series: 'azure_swarm_failed_tasks{service="shop_web",instance="b"}', values: 2x5 4x20}
      - {series: 'azure_swarm_missing_tasks{service="shop_web"}', values: 0x30}
      - {series: 'azure_swarm_missing_tasks{service="shop_api"}', values: 1x30}
    alert_rule_test:
      - {alertname: TasksFail, eval_time: 5m}
      - alertname: TasksFail
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, service: shop_web}
            exp_annotations: {summary: 4 tasks of shop_web have failed in ten minutes.}
      - {alertname: TasksMissing, eval_time: 9m}
      - alertname: TasksMissing
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, service: shop_api}
            exp_annotations: {summary: 1 tasks of shop_api do not run.}

  - name: a job fails, another manager leads, and a later run succeeds
    interval: 1m
    input_series:
      - {series: 'azure_swarm_job_failed{service="shop_cleanup",instance="a"}', values: 0x2 1x3 stale}
      - {series: 'azure_swarm_job_failed{service="shop_cleanup",instance="b"}', values: _x9 1x3 0x20}
      - {series: 'azure_swarm_job_failed{service="shop_report",instance="a"}', values: 0x30}
    alert_rule_test:
      - {alertname: JobFailed, eval_time: 2m}
      - alertname: JobFailed
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, service: shop_cleanup}
            exp_annotations: {summary: The last run of shop_cleanup has failed.}
      - {alertname: JobFailed, eval_time: 20m}
