# Prometheus alert rules for Ringfort. They expect a scrape job named "ringfort" with one target per node.
groups:
  - name: ringfort
    rules:
      # Every node reports the findings of the whole cluster, so these two cover all that `ringfort doctor` checks.
      - alert: RingfortProblem
        expr: max by (check, node) (ringfort_health_findings{severity="problem"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A health check has found the problem {{ $labels.check }}{{ with $labels.node }} on {{ . }}{{ end }}."
          description: "`ringfort doctor` on any node gives the reason and the fix."
      - alert: RingfortWarning
        expr: max by (check, node) (ringfort_health_findings{severity="warning"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A health check warns of {{ $labels.check }}{{ with $labels.node }} on {{ . }}{{ end }}."
          description: "`ringfort doctor` on any node gives the reason and the fix."
      # The other rules are about rates, and about notes that last. No node can tell those by itself.
      - alert: RingfortNodeDown
        expr: up{job="ringfort"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          description: "Run `systemctl status ringfort` and `ringfort doctor` there. Check the metrics token."
      - alert: RingfortBackfillStalled
        expr: ringfort_device_behind_partitions > 0 and delta(ringfort_device_behind_partitions[1h]) >= 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Device {{ $labels.device }} on {{ $labels.instance }} is not catching up with its replicas."
          description: "`ringfort rebalance status` shows what holds it up."
      - alert: RingfortServerErrors
        expr: >
          sum by (instance, api) (rate(ringfort_api_requests_total{status="5xx"}[5m]))
          / sum by (instance, api) (rate(ringfort_api_requests_total[5m])) > 0.02
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of {{ $labels.api }} requests fail on {{ $labels.instance }}."
          description: "Run `ringfort doctor` and read `journalctl -u ringfort`."
      - alert: RingfortAuthenticationFailures
        expr: sum by (api) (rate(ringfort_auth_failures_total[5m])) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than one {{ $labels.api }} sign-in per second is failing."
          description: "Search the log for 'Authentication failed' to find the client."
      # Only for a separate `ringfort proxy`, which has no health checks.
      - alert: RingfortCertificateExpiring
        expr: ringfort_tls_certificate_expiry_timestamp_seconds - time() < 21 * 86400 unless on (instance) ringfort_peers
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          description: "Replace the file given to --tls-cert. The node reloads it without a restart."
      - alert: RingfortOpenFilesNearLimit
        expr: process_open_fds{job="ringfort"} / process_max_fds{job="ringfort"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors."
          description: "Raise LimitNOFILE with `systemctl edit ringfort`, then restart the node."
      - alert: RingfortLogLinesDropped
        expr: increase(ringfort_log_dropped_lines_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops log lines."
          description: "The disk or program that receives the log is too slow."
      - alert: RingfortMixedVersions
        expr: count(count by (version) (ringfort_build_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "The nodes have run different versions for a day."
          description: "Finish the upgrade. `ringfort status` shows the version of each node."
      - alert: RingfortOperationSlow
        expr: ringfort_cloud_findings{check="operation-slow"} > 0
        for: 45m
        labels: {severity: warning}
        annotations:
          summary: "Operations on {{ $labels.instance }} have been slow for an hour."
          description: "Large images and backups take long. `ringfort doctor` there names the operation and its step."
      - alert: RingfortSlowHypervisor
        expr: ringfort_cloud_findings{check=~"emulation|userspace-datapath"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has fallen back to a slow mode: {{ $labels.check }}."
          description: "`ringfort doctor` there gives the reason and the fix."
