# Alert rules for the change log (docs/applications/changes.md). Each node reports the whole cluster, so each rule fires once for a job.
groups:
  - name: hexad-changes
    rules:
      - alert: HexadReaderAtRisk
        expr: max by (job) (hexad_changes_readers_at_risk) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A reader needs changes that are deleted or will be soon. hexad status (by hand: cli --cluster doctor) names it."
      # Remove this one if the log serves only its stream.
      - alert: HexadNoContinuousBackup
        expr: min by (job) (hexad_changes_warning{kind="no-backup"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "No continuous backup reads the change log, so recent times cannot be restored."
      # The backup of a standby waits for a promotion.
      - alert: HexadBackupBehind
        expr: >-
          time() - max by (job) (hexad_facts_backup_restorable_until_seconds
          unless ignoring (role) hexad_facts_role{role=~"copying|following|stopped"}) > 120
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The continuous backup cannot restore recent times, or any. See its output and its disk."
      - alert: HexadBackupNotUploaded
        expr: >-
          max by (job) (hexad_facts_backup_restorable_until_seconds)
          - max by (job) (hexad_facts_backup_uploaded_at_seconds > 0) > 180
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The bucket lacks recent times of the continuous backup. See the output of the backup."
