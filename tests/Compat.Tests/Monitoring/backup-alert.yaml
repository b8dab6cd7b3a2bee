rule_files: [../../../packaging/prometheus/changes-rules.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'hexad_facts_backup_restorable_until_seconds{job="standby",instance="a"}', values: 1+0x10 }
      - { series: 'hexad_facts_role{job="standby",instance="a",role="following"}', values: 1+0x10 }
      - { series: 'hexad_facts_backup_restorable_until_seconds{job="both",instance="b"}', values: 1+0x10 }
      - { series: 'hexad_facts_role{job="both",instance="b",role="promoted"}', values: 1+0x10 }
      - { series: 'hexad_facts_role{job="both",instance="c",role="following"}', values: 1+0x10 }
      - { series: 'hexad_facts_backup_restorable_until_seconds{job="earlier-release",instance="d"}', values: 1+0x10 }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="HexadBackupBehind",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{job="both"}', value: 1 }
          - { labels: '{job="earlier-release"}', value: 1 }
