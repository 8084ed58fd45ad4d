# Each alert is raised by what it is for, and silent before.
rule_files: [alerts.yml]
evaluation_interval: 5m

tests:
  - name: a healthy cluster raises nothing
    interval: 1m
    input_series:
      - { series: 'up{job="dynamo", node="n1"}', values: "1x60" }
      - { series: 'dynamo_request_failures_total{node="n1", reason="quorum-not-met"}', values: "0x60" }
      - { series: 'dynamo_request_failures_total{node="n1", reason="condition-failed"}', values: "0+600x60" }
      - { series: 'dynamo_request_duration_seconds_count{node="n1"}', values: "0+6000x60" }
      - { series: 'dynamo_request_duration_seconds_bucket{node="n1", operation="get", le="0.005"}', values: "0+6000x60" }
      - { series: 'dynamo_request_duration_seconds_bucket{node="n1", operation="get", le="+Inf"}', values: "0+6000x60" }
      - { series: 'dynamo_store_refusing{node="n1"}', values: "0x60" }
      - { series: 'dynamo_partitions_refilling{node="n1"}', values: "200-1x60" }
      - { series: 'dynamo_partitions_lost{node="n1"}', values: "0x60" }
      - { series: 'dynamo_loss_possible{node="n1"}', values: "0x60" }
      - { series: 'dynamo_store_disk_free_bytes{node="n1"}', values: "900x60" }
      - { series: 'dynamo_store_disk_reserve_bytes{node="n1"}', values: "100x60" }
      - { series: 'dynamo_store_disk_slow{node="n1"}', values: "0x60" }
      - { series: 'dynamo_store_io_errors_total{node="n1"}', values: "3x60" }
      - { series: 'dynamo_store_disk_used_bytes{node="n1"}', values: "1000x60" }
      - { series: 'dynamo_store_compaction_debt_bytes{node="n1"}', values: "1000000x60" }
      - { series: 'dynamo_store_stalled{node="n1"}', values: "0x60" }
      - { series: 'dynamo_store_tombstones{node="n1"}', values: "900000-1000x60" }
      - { series: 'dynamo_store_damaged_total{node="n1"}', values: "0x60" }
      - { series: 'dynamo_hints_held{node="n1"}', values: "100x60" }
      - { series: 'dynamo_health_score{node="n1"}', values: "1x60" }
      - { series: 'dynamo_clock_lead_seconds{node="n1"}', values: "0.01x60" }
      - { series: 'dynamo_remoting_certificate_left_seconds{node="n1"}', values: "8640000x60" }
      - { series: 'dynamo_http_certificate_left_seconds{node="n1"}', values: "8640000x60" }
      - { series: 'dynamo_remoting_client_certificate_left_seconds{node="n1",issuer="ca",name="shop"}', values: "8640000x60" }
      - { series: 'dynamo_remoting_authority_left_seconds{node="n1",name="ca"}', values: "8640000x60" }
      - { series: 'dynamo_ring_epoch{node="n1"}', values: "3x60" }
      - { series: 'dynamo_members_unreachable{node="n1"}', values: "0x60" }
      - { series: 'dynamo_transfers_waiting{node="n1"}', values: "0x60" }
      - { series: 'dynamo_link_lag_seconds{node="n1",datacenter="west"}', values: "1x60" }
      - { series: 'dynamo_datacenter_incomplete{node="n1",condition="seeding"}', values: "1x60" }
      - { series: 'dynamo_index_behind{node="n1",bucket="b",index="i"}', values: "1x60" }
      - { series: 'dynamo_index_behind{node="n2",bucket="b",index="i"}', values: "0x60" }
      - { series: 'dynamo_index_building{node="n1",bucket="b",index="j"}', values: "1x60" }
      - { series: 'dynamo_index_keys_read{node="n1",bucket="b",index="j"}', values: "0+900x60" }
      - { series: 'dynamo_transfers_received_total{node="n1"}', values: "0x60" }
      - { series: 'dynamo_backup_age_seconds{job="dynamo", node="n1"}', values: "86400+60x60" }
      - { series: 'dynamo_point_age_seconds{job="dynamo", node="n1"}', values: "70x60" }
    promql_expr_test:
      - { expr: "count(ALERTS) or vector(0)", eval_time: 60m, exp_samples: [{ labels: "{}", value: 0 }] }

  - name: a backup job that never succeeds raises its alert until it does
    interval: 5m
    input_series:
      - { series: 'dynamo_members{job="shop/store", node="n1"}', values: "1x384" }
      - { series: 'dynamo_backup_age_seconds{job="shop/store", node="n1"}', values: "_x378 0+300x6" }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 29h, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 31h
        exp_samples: [{ labels: '{alertname="DynamoBackupOld"}', value: 1 }]
      - { expr: ALERTS, eval_time: 32h, exp_samples: [] }

  - name: a dead node raises its alert under any job name for as long as it is down, and another program does not
    interval: 5m
    input_series:
      - { series: 'up{job="shop/store", node="n1"}', values: "1x2 0x600" }
      - { series: 'dynamo_members{job="shop/store", node="n1"}', values: "1x2 stale" }
      - { series: 'up{job="web", node="n1"}', values: "0x600" }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 48h
        exp_samples: [{ labels: '{alertname="DynamoNodeDown", job="shop/store"}', value: 1 }]

  - name: each trouble raises its alert
    interval: 1m
    input_series:
      - { series: 'up{job="dynamo", node="n2"}', values: "0x90" }
      - { series: 'dynamo_request_failures_total{node="n1", reason="quorum-not-met"}', values: "0+300x90" }
      - { series: 'dynamo_request_failures_total{node="n1", reason="overloaded"}', values: "0+600x90" }
      - { series: 'dynamo_request_duration_seconds_count{node="n1"}', values: "0+6000x90" }
      - { series: 'dynamo_request_duration_seconds_bucket{node="n1", operation="put", le="0.5"}', values: "0x90" }
      - { series: 'dynamo_request_duration_seconds_bucket{node="n1", operation="put", le="1"}', values: "0+6000x90" }
      - { series: 'dynamo_request_duration_seconds_bucket{node="n1", operation="put", le="+Inf"}', values: "0+6000x90" }
      - { series: 'dynamo_store_refusing{node="n1"}', values: "1x90" }
      - { series: 'dynamo_partitions_refilling{node="n1"}', values: "7x90" }
      - { series: 'dynamo_partitions_lost{node="n1"}', values: "2x90" }
      - { series: 'dynamo_loss_possible{node="n1"}', values: "1x90" }
      - { series: 'dynamo_store_disk_free_bytes{node="n1"}', values: "300x90" }
      - { series: 'dynamo_store_disk_reserve_bytes{node="n1"}', values: "100x90" }
      - { series: 'dynamo_store_disk_slow{node="n1"}', values: "1x90" }
      - { series: 'dynamo_store_io_errors_total{node="n1"}', values: "0+1x90" }
      - { series: 'dynamo_store_disk_used_bytes{node="n1"}', values: "1000x90" }
      - { series: 'dynamo_store_compaction_debt_bytes{node="n1"}', values: "20000000000x90" }
      - { series: 'dynamo_store_stalled{node="n1"}', values: "1x90" }
      - { series: 'dynamo_store_tombstones{node="n1"}', values: "200000+1000x90" }
      - { series: 'dynamo_store_damaged_total{node="n1"}', values: "1x90" }
      - { series: 'dynamo_hints_held{node="n1"}', values: "600000x90" }
      - { series: 'dynamo_health_score{node="n1"}', values: "8x90" }
      - { series: 'dynamo_clock_lead_seconds{node="n1"}', values: "-2x90" }
      - { series: 'dynamo_remoting_certificate_left_seconds{node="n1"}', values: "3600x90" }
      - { series: 'dynamo_http_certificate_left_seconds{node="n1"}', values: "3600x90" }
      - { series: 'dynamo_remoting_client_certificate_left_seconds{node="n1",issuer="ca",name="shop"}', values: "3600x90" }
      - { series: 'dynamo_remoting_client_certificate_left_seconds{node="n3",issuer="ca",name="shop"}', values: "3600x90" }
      - { series: 'dynamo_remoting_authority_left_seconds{node="n1",name="ca"}', values: "4000000x90" }
      - { series: 'dynamo_ring_epoch{node="n1"}', values: "3x90" }
      - { series: 'dynamo_ring_epoch{node="n3"}', values: "4x90" }
      - { series: 'dynamo_transfers_waiting{node="n1"}', values: "7x90" }
      - { series: 'dynamo_link_lag_seconds{node="n1",datacenter="west"}', values: "0+60x90" }
      - { series: 'dynamo_datacenter_incomplete{node="n1",condition="given-up"}', values: "1x90" }
      - { series: 'dynamo_index_behind{node="n1",bucket="b",index="i"}', values: "1x90" }
      - { series: 'dynamo_index_building{node="n1",bucket="b",index="j"}', values: "1x90" }
      - { series: 'dynamo_index_keys_read{node="n1",bucket="b",index="j"}', values: "900x90" }
      - { series: 'dynamo_transfers_received_total{node="n1"}', values: "12x90" }
      - { series: 'dynamo_backup_age_seconds{node="n1"}', values: "108000+60x90" }
      - { series: 'dynamo_point_age_seconds{node="n1"}', values: "0+60x90" }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="DynamoCertificateExpires"}', value: 1 }
          - { labels: '{alertname="DynamoClientCertificateExpires"}', value: 1 }
          - { labels: '{alertname="DynamoAuthorityExpires"}', value: 1 }
          - { labels: '{alertname="DynamoBackupOld"}', value: 1 }
          - { labels: '{alertname="DynamoClockOff"}', value: 1 }
          - { labels: '{alertname="DynamoHintsPileUp"}', value: 1 }
          - { labels: '{alertname="DynamoHttpsCertificateExpires"}', value: 1 }
          - { labels: '{alertname="DynamoNodeDown"}', value: 1 }
          - { labels: '{alertname="DynamoNodeStruggles"}', value: 1 }
          - { labels: '{alertname="DynamoPointOld"}', value: 1 }
          - { labels: '{alertname="DynamoRequestsFail"}', value: 1 }
          - { labels: '{alertname="DynamoRequestsRefused"}', value: 1 }
          - { labels: '{alertname="DynamoRequestsSlow"}', value: 1 }
          - { labels: '{alertname="DynamoStoreDamaged"}', value: 1 }
          - { labels: '{alertname="DynamoDiskFillsUp"}', value: 1 }
          - { labels: '{alertname="DynamoDiskSlow"}', value: 1 }
          - { labels: '{alertname="DynamoDiskErrors"}', value: 1 }
          - { labels: '{alertname="DynamoCompactionLags"}', value: 1 }
          - { labels: '{alertname="DynamoWritesStall"}', value: 1 }
          - { labels: '{alertname="DynamoTombstonesPileUp"}', value: 1 }
          - { labels: '{alertname="DynamoStoreRefusesWrites"}', value: 1 }
          - { labels: '{alertname="DynamoRefillStalled"}', value: 1 }
          - { labels: '{alertname="DynamoDataLost"}', value: 1 }
          - { labels: '{alertname="DynamoPossibleLoss"}', value: 1 }
          - { labels: '{alertname="DynamoTransferStuck"}', value: 1 }
          - { labels: '{alertname="DynamoRecoveryPointLags"}', value: 1 }
          - { labels: '{alertname="DynamoDatacenterIncomplete"}', value: 1 }
          - { labels: '{alertname="DynamoIndexBehind"}', value: 1 }
          - { labels: '{alertname="DynamoIndexBuildStalled"}', value: 1 }
          - { labels: '{alertname="DynamoViewsDiffer"}', value: 1 }
