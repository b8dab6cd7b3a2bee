# Alert rules for a cluster and its standby (docs/operations/second-region.md). Load them in both regions, since the roles can change.
groups:
  - name: hexad-standby
    rules:
      - alert: HexadStandbyBehind
        expr: hexad_standby_lag_seconds > 10
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A promotion would lose {{ $value | humanizeDuration }} of writes. hexad_standby_cause on {{ $labels.instance }} says why."
      # There is no lag then, since it is unknown.
      - alert: HexadStandbyCutOff
        expr: hexad_standby_link_up == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot read from its source."
      - alert: HexadStandbyStopped
        expr: hexad_standby_needs_operator == 1
        labels:
          severity: critical
        annotations:
          summary: "The standby has stopped following. hexad status says why, and what helps (configured by hand: cli --cluster lag)."
      # The source's view, which also covers a standby that is gone with its Prometheus.
      - alert: HexadStandbyMissing
        expr: hexad_changes_standby_idle_seconds > 60
        labels:
          severity: critical
        annotations:
          summary: "The standby of {{ $labels.instance }} has not asked for changes for {{ $value | humanizeDuration }}."
