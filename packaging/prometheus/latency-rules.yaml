# Alert rules for latency (docs/operations/monitoring.md). Adapt the limits to your disks and to the distance between your machines.
groups:
  - name: hexad-latency
    rules:
      - alert: HexadSlowMember
        expr: max by (job, subject) (hexad_finding{code="slow-member"}) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.subject }} is far slower than the other members of its shard. hexad status shows why."
      - alert: HexadSlowWrites
        expr: histogram_quantile(0.99, rate(hexad_latency_write_seconds_bucket[5m])) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "One write in a hundred takes over 250 ms. Compare the latency of commits with the slow log."
      - alert: HexadSlowCommits
        expr: histogram_quantile(0.5, rate(hexad_latency_commit_seconds_bucket[5m])) > 0.02
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The median commit takes over 20 ms. Compare the latency of syncs with that of confirmations."
      - alert: HexadSlowDisk
        expr: histogram_quantile(0.5, rate(hexad_latency_sync_seconds_bucket[5m])) > 0.02
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The median sync takes over 20 ms. Check the disk for other load, and for exhausted IOPS or burst credits."
      - alert: HexadSlowReplica
        expr: histogram_quantile(0.5, rate(hexad_latency_confirm_seconds_bucket[5m])) > 0.02
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.replica }} takes over 20 ms to confirm the median write. If its disk is fast, check its network."
