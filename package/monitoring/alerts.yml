# Prometheus alerting rules for one Synod cluster. The thresholds are starting points.
# They expect the job names of docs/monitoring.md: synod-coordinator, synod-master, synod-scheduler, synod-agent
# and synod-ingress. Only a leader exports cluster-wide series, so rules aggregate `instance` away: a failover then
# does not resolve an alert or restart its `for`.
groups:
  # Whatever `synod get conditions` lists. The codes that are left out have a rule of their own below.
  - name: synod-conditions
    rules:
      - alert: SynodConditionCritical
        expr: max by (code, kind, object) (synod_condition{severity="critical",code!~"AppDown|EtcdNoSpace|StateNotWritten"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.code }}: {{ or $labels.object $labels.kind }}. Run: synod get conditions"
      - alert: SynodConditionWarning
        expr: >-
          max by (code, kind, object)
          (synod_condition{severity="warning",code!~"AgentUnreachable|AgentAcceptsNoTasks|JobFailed"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.code }}: {{ or $labels.object $labels.kind }}. Run: synod get conditions"

  - name: synod-servers
    rules:
      - alert: SynodServerDown
        expr: max without (via) (up{job=~"synod-.*"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} cannot be scraped."
      - alert: SynodCoordinatorNotServing
        expr: synod_serving == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Coordinator {{ $labels.instance }} serves no clients. Its /ready gives the reason."
      - alert: SynodCoordinatorDiskFull
        expr: synod_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of coordinator {{ $labels.instance }} is full."
      - alert: SynodStateNearLimit
        expr: max(synod_state_bytes / (synod_state_limit_bytes > 0)) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The znodes use {{ $value | humanizePercentage }} of synod.stateLimit."
      - alert: SynodEtcdNearQuota
        expr: max(synod_etcd_bytes / (synod_etcd_quota_bytes > 0)) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "etcd's keys use {{ $value | humanizePercentage }} of synod.etcd.quota."
      - alert: SynodEtcdNoSpace
        expr: max(synod_etcd_alarm_nospace) == 1
        labels: {severity: critical}
        annotations:
          summary: "etcd's alarm NOSPACE is active: puts fail."
      - alert: SynodFrequentElections
        expr: sum(increase(synod_elections[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "The coordinators changed their leader more than three times in 15 minutes."
      - alert: SynodNoLeadingMaster
        # A Prometheus that starts while the cluster is off learns of no target, and so has no `up` either.
        expr: max(master_elected or 0 * up{job="synod-master"} or 0 * absent(up{job=~"synod-.*"})) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No master is the leader. Running tasks continue, but none can start."
      - alert: SynodNoLeadingScheduler
        expr: max(synod_scheduler_leader or 0 * up{job="synod-scheduler"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No app scheduler is the leader. Apps are not restarted, and app alerts cannot fire."
      - alert: SynodClusterStateWritesFailing
        expr: max(synod_state_write_failing) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The coordination service rejects the master's writes of the cluster state."
      - alert: SynodAgentUnreachable
        expr: max(master_slaves_unreachable) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Unreachable agents: {{ $value }}."
      - alert: SynodAgentNotAcceptingTasks
        expr: synod_agent_accepts_tasks == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Agent {{ $labels.instance }} accepts no tasks: its disk is full, or it is leaving."
      - alert: SynodCapacityLow
        expr: max(master_cpus_percent) > 0.9 or max(master_mem_percent) > 0.9
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the cluster's CPU or memory is allocated."
      # The other causes follow from the apps' own volumes and constraints.
      - alert: SynodNodeLossNotSurvived
        expr: max by (cause) (synod_critical_nodes{cause=~"control_plane|no_capacity"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Nodes whose loss would not be restored ({{ $labels.cause }}): {{ $value }}. Run: synod doctor"

  - name: synod-workloads
    rules:
      - alert: SynodAppDown
        expr: max by (app) (synod_app_instances_ready) == 0 and max by (app) (synod_app_instances_desired) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.app }} has no ready instance. Run: synod describe {{ $labels.app }}"
      - alert: SynodAppInstancesMissing
        expr: max by (app) (synod_app_instances_desired - synod_app_instances_ready) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.app }} lacks ready instances: {{ $value }}."
      - alert: SynodAppOnOneNode
        expr: max by (app, node) (synod_app_on_one_node)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "All instances of {{ $labels.app }} run on {{ $labels.node }}. Run: synod rebalance"
      - alert: SynodAppCrashLooping
        expr: max by (app) (synod_app_status{reason="CrashLoop"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.app }} is in a crash loop. Run: synod logs {{ $labels.app }}"
      - alert: SynodAppRestartingOften
        expr: sum by (app) (increase(synod_app_restarts_total[1h])) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.app }} restarted more than five times in an hour."
      - alert: SynodDeploymentFailed
        expr: max by (app) (synod_deployment_state{state="failed"})
        labels: {severity: warning}
        annotations:
          summary: "The latest deployment of {{ $labels.app }} failed."
      # The state remains until the next deployment, so this resolves by itself after an hour.
      - alert: SynodDeploymentRolledBack
        expr: >-
          max by (app) (synod_deployment_state{state="rolled_back"})
          unless max by (app) (last_over_time(synod_deployment_state{state="rolled_back"}[5m] offset 1h))
        labels: {severity: info}
        annotations:
          summary: "A deployment of {{ $labels.app }} was rolled back."
      - alert: SynodDeploymentStuck
        expr: max by (app) (synod_deployment_state{state=~"running|paused"})
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A deployment of {{ $labels.app }} has been running or paused for an hour."
      - alert: SynodJobFailed
        expr: max by (job_name) (synod_job_last_run_failed) == 1
        labels: {severity: warning}
        annotations:
          summary: "The last run of the job {{ $labels.job_name }} failed."
      - alert: SynodTaskMemoryNearLimit
        expr: max by (name) (synod_task_memory_bytes / synod_task_memory_limit_bytes) > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} uses {{ $value | humanizePercentage }} of its memory limit."
      - alert: SynodIngressErrors
        expr: >-
          sum by (to) (rate(synod_requests_total{code=~"5.."}[5m]))
          / sum by (to) (rate(synod_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the ingress requests to {{ $labels.to }} fail."
  - name: synod-upkeep
    rules:
      - alert: SynodCertificateExpiring
        expr: min by (kind, name) (synod_certificate_expiry_timestamp_seconds{renewal="manual"}) - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.kind }} certificate {{ $labels.name }} expires within 30 days."
      # With the default lifetime of 30 days, a certificate is renewed when 20 are left.
      - alert: SynodCertificateNotRenewed
        expr: min by (name) (synod_certificate_expiry_timestamp_seconds{renewal="automatic",kind="node"}) - time() < 15 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The automatic renewal of the certificate {{ $labels.name }} is overdue."
      - alert: SynodBackupOld
        expr: time() - max(synod_last_backup_timestamp_seconds) > 25 * 3600
        labels: {severity: warning}
        annotations:
          summary: "The last backup of the cluster is older than 25 hours."
