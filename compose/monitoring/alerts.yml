# A critical alert should wake somebody up. A warning can wait until morning.
groups:
  - name: store-manager
    rules:
      - alert: StoreDown
        expr: absent(store_readable > 0)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No server of the store can serve requests."

      - alert: StoreNotWritable
        expr: max(store_writable) < 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Orders are refused, because too few replicas can be reached."

      - alert: StoreErrors
        expr: sum(rate(store_http_request_duration_seconds_count{status=~"5.."}[5m])) / sum(rate(store_http_request_duration_seconds_count[5m])) > 0.01
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "More than 1 % of the requests end with 5xx."

      - alert: StoreSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(store_http_request_duration_seconds_bucket[5m]))) > 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "More than 1 % of the requests take over a second."

      - alert: StoreServerDown
        expr: up{job="store-manager"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Server {{ $labels.instance }} does not respond, or refuses the key of Prometheus."

      - alert: StoreNodeDown
        expr: min by (node) (store_node_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} does not respond. Start it within 3 hours, or repair afterwards."

      - alert: StoreNodeUnsafe
        expr: max by (node, setting) (store_node_unsafe_setting) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Check the setting {{ $labels.setting }} of node {{ $labels.node }}. /health has the details."

      - alert: StoreClocksDiffer
        expr: max by (node) (abs(store_node_clock_skew_seconds)) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The clocks of node {{ $labels.node }} and a server differ. Run NTP on both."

      - alert: StoreRepairOverdue
        expr: max(store_repairs_overdue) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A repair is overdue. /health says which one."

      - alert: StoreDiskNearlyFull
        expr: max(store_disk_nearly_full) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A disk is nearly full, and a full disk stops sales. Make room."

      - alert: StoreBackupOverdue
        expr: max(store_backup_overdue) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "There is no backup within BACKUP_ALARM_HOURS."
