# What to do about each: docs/operate/monitoring.md. Tested by alerts.test.yml: promtool test rules ops/prometheus/alerts.test.yml
groups:
  - name: dynamo
    rules:
      # A job is a cluster if it has had a node's metrics. ALERTS keeps the alert up if all nodes stay down for over a day,
      # and the name of prometheus.yml covers a cluster that has never answered.
      - alert: DynamoNodeDown
        expr: >
          up == 0 and on (job)
          (last_over_time(dynamo_members[1d]) or ALERTS{alertname="DynamoNodeDown"} or up{job="dynamo"})
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.node }} does not answer" }

      - alert: DynamoRequestsFail
        expr: >
          sum(rate(dynamo_request_failures_total{reason="quorum-not-met"}[5m]))
          / sum(rate(dynamo_request_duration_seconds_count[5m])) > 0.01
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "{{ $value | humanizePercentage }} of the requests fail" }

      - alert: DynamoRequestsRefused
        expr: >
          sum(rate(dynamo_request_failures_total{reason=~"not-stored|overloaded"}[5m]))
          / sum(rate(dynamo_request_duration_seconds_count[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "nodes refuse {{ $value | humanizePercentage }} of the requests, and clients try other nodes" }

      - alert: DynamoRequestsSlow
        expr: histogram_quantile(0.99, sum by (operation, le) (rate(dynamo_request_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "one {{ $labels.operation }} in a hundred takes over {{ $value | humanizeDuration }}" }

      - alert: DynamoRefillStalled
        expr: dynamo_partitions_refilling > 0 and dynamo_partitions_refilling >= dynamo_partitions_refilling offset 15m
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.node }} has completed none of its {{ $value }} incomplete partitions in 15 minutes" }

      - alert: DynamoDataLost
        expr: dynamo_partitions_lost > 0
        labels: { severity: critical }
        annotations: { summary: "{{ $value }} partitions of {{ $labels.node }} had no complete replica left" }

      - alert: DynamoPossibleLoss
        expr: dynamo_loss_possible > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.node }}: writes may be lost, and nothing is reaped until 'dynamo admin accept-losses'"

      - alert: DynamoStoreRefusesWrites
        expr: dynamo_store_refusing > 0
        labels: { severity: critical }
        annotations: { summary: "the disk of {{ $labels.node }} takes no writes" }

      - alert: DynamoDiskFillsUp
        expr: dynamo_store_disk_free_bytes < dynamo_store_disk_used_bytes / 4 + (dynamo_store_disk_reserve_bytes or 0 * dynamo_store_disk_used_bytes)
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "the free disk space of {{ $labels.node }} is below its reserve plus a quarter of its store" }

      - alert: DynamoDiskSlow
        expr: avg_over_time(dynamo_store_disk_slow[5m]) > 0.5
        labels: { severity: warning }
        annotations: { summary: "commits on {{ $labels.node }} take over a second" }

      - alert: DynamoDiskErrors
        expr: increase(dynamo_store_io_errors_total[15m]) > 0
        labels: { severity: warning }
        annotations: { summary: "the disk of {{ $labels.node }} fails reads or writes" }

      - alert: DynamoCompactionLags
        expr: dynamo_store_compaction_debt_bytes > 16 * 2^30
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "compaction on {{ $labels.node }} is more than 16 GiB behind" }

      - alert: DynamoWritesStall
        expr: avg_over_time(dynamo_store_stalled[10m]) > 0.2
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.node }} delays writes until compaction catches up" }

      - alert: DynamoTombstonesPileUp
        expr: dynamo_store_tombstones > 100000 and resets(dynamo_store_tombstones[30m]) == 0
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.node }} has {{ $value }} tombstones, and their number does not fall" }

      - alert: DynamoStoreDamaged
        expr: dynamo_store_damaged_total > 0
        labels: { severity: warning }
        annotations: { summary: "{{ $value }} records in the store of {{ $labels.node }} are damaged, and the others answer for them" }

      - alert: DynamoHintsPileUp
        expr: dynamo_hints_held > 500000
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.node }} keeps {{ $value }} writes for others, and refuses more from a million on (dynamo.hints.max)" }

      - alert: DynamoNodeStruggles
        expr: dynamo_health_score >= 4
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.node }} is too slow to tell which of the others are up" }

      - alert: DynamoClockOff
        expr: abs(dynamo_clock_lead_seconds) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "the clock of {{ $labels.node }} is {{ $value }} s ahead of the others" }

      - alert: DynamoCertificateExpires
        expr: dynamo_remoting_certificate_left_seconds < 14 * 86400
        labels: { severity: warning }
        annotations: { summary: "the certificate of {{ $labels.node }} is good for another {{ $value | humanizeDuration }}" }

      - alert: DynamoHttpsCertificateExpires
        expr: dynamo_http_certificate_left_seconds < 14 * 86400
        labels: { severity: warning }
        annotations: { summary: "the HTTPS certificate of {{ $labels.node }} is good for another {{ $value | humanizeDuration }}" }

      - alert: DynamoClientCertificateExpires
        expr: min by (job, issuer, name) (dynamo_remoting_client_certificate_left_seconds) < 14 * 86400
        labels: { severity: warning }
        annotations: { summary: "the certificate of the client {{ $labels.issuer }}/{{ $labels.name }} is good for another {{ $value | humanizeDuration }}" }

      - alert: DynamoAuthorityExpires
        expr: dynamo_remoting_authority_left_seconds < 60 * 86400
        labels: { severity: warning }
        annotations: { summary: "the certificate of the CA {{ $labels.name }} at {{ $labels.node }} is good for another {{ $value | humanizeDuration }}" }

      - alert: DynamoViewsDiffer
        expr: max by (job) (dynamo_ring_epoch) != min by (job) (dynamo_ring_epoch) or max(dynamo_members_unreachable) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "the nodes do not agree on the ring, or believe a member down" }

      - alert: DynamoTransferStuck
        expr: dynamo_transfers_waiting > 0 and increase(dynamo_transfers_received_total[30m]) == 0
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.node }} waits for {{ $value }} partitions and receives none: see 'dynamo admin transfers'" }

      - alert: DynamoRecoveryPointLags
        expr: dynamo_link_lag_seconds > 60
        for: 2m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.datacenter }} may lack the last {{ $value | humanizeDuration }} of writes: see 'dynamo admin status' at {{ $labels.node }}" }

      - alert: DynamoDatacenterIncomplete
        expr: dynamo_datacenter_incomplete{condition!="seeding"} > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "the data centre of {{ $labels.node }} is {{ $labels.condition }}: see 'dynamo admin status'" }

      # One current follower is enough.
      - alert: DynamoIndexBehind
        expr: min by (job, bucket, index) (dynamo_index_behind) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "lookups by {{ $labels.bucket }}/{{ $labels.index }} miss recent writes: see 'dynamo admin status'" }

      - alert: DynamoIndexBuildStalled
        expr: min by (job, bucket, index) (dynamo_index_building) > 0 and max by (job, bucket, index) (changes(dynamo_index_keys_read[5m])) == 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "lookups by {{ $labels.bucket }}/{{ $labels.index }} fail, and its build makes no progress: see 'dynamo admin status'" }

      # The age is absent unless a follower has run.
      - alert: DynamoPointOld
        expr: min by (job) (dynamo_point_age_seconds) > 600
        labels: { severity: warning }
        annotations: { summary: "the last point began {{ $value | humanizeDuration }} ago: see the follower's log" }

      # For a nightly job.
      - alert: DynamoBackupOld
        expr: min by (job) (dynamo_backup_age_seconds) > 30 * 3600
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "the last complete backup began {{ $value | humanizeDuration }} ago: see the backup job's log" }

      # The age is absent until the first backup completes. Delete this rule if the cluster needs no backups.
      - alert: DynamoBackupOld
        expr: count by (job) (last_over_time(dynamo_members[1h])) unless on (job) dynamo_backup_age_seconds
        for: 30h
        labels: { severity: warning, backup: none }
        annotations: { summary: "no node has reported a complete backup for 30 hours: see the backup job's log" }
