# promtool test rules alerts_test.yml
# One sample a minute. A check without exp_alerts expects silence.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: conditions fire by severity, unless they have a rule of their own
    interval: 1m
    input_series:
      - {series: 'synod_condition{code="IngressDown",severity="critical",kind="cluster"}', values: 1x6}
      - {series: 'synod_condition{code="AppDown",severity="critical",kind="app",object="web"}', values: 1x6}
      - {series: 'synod_condition{code="DiskLow",severity="warning",kind="node",object="h2"}', values: 1x6}
    alert_rule_test:
      - eval_time: 1m
        alertname: SynodConditionCritical
        exp_alerts:
          - exp_labels: {severity: critical, code: IngressDown, kind: cluster}
            exp_annotations: {summary: "IngressDown: cluster. Run: synod get conditions"}
      - {eval_time: 4m, alertname: SynodConditionWarning}
      - eval_time: 5m
        alertname: SynodConditionWarning
        exp_alerts:
          - exp_labels: {severity: warning, code: DiskLow, kind: node, object: h2}
            exp_annotations: {summary: "DiskLow: h2. Run: synod get conditions"}

  - name: a server is up if any master relays its metrics
    interval: 1m
    input_series:
      - {series: 'up{job="synod-agent",instance="h4",via="h1"}', values: 0x4}
      - {series: 'up{job="synod-agent",instance="h4",via="h2"}', values: 1x4}
    alert_rule_test:
      - {eval_time: 4m, alertname: SynodServerDown}

  - name: a missed scrape is no alert, and other jobs are ignored
    interval: 1m
    input_series:
      - {series: 'up{job="synod-agent",instance="h1"}', values: 1 0 1 0 0}
      - {series: 'up{job="node",instance="h1"}', values: 0x4}
    alert_rule_test:
      - {eval_time: 3m, alertname: SynodServerDown}
      - eval_time: 4m
        alertname: SynodServerDown
        exp_alerts:
          - exp_labels: {severity: warning, job: synod-agent, instance: h1}
            exp_annotations: {summary: "synod-agent at h1 cannot be scraped."}

  - name: a coordinator without a quorum or disk space
    interval: 1m
    input_series:
      - {series: 'synod_serving{instance="h1"}', values: 1 0 0}
      - {series: 'synod_disk_full{instance="h1"}', values: 0 1}
    alert_rule_test:
      - {eval_time: 1m, alertname: SynodCoordinatorNotServing}
      - eval_time: 2m
        alertname: SynodCoordinatorNotServing
        exp_alerts:
          - exp_labels: {severity: critical, instance: h1}
            exp_annotations: {summary: "Coordinator h1 serves no clients. Its /ready gives the reason."}
      - {eval_time: 0m, alertname: SynodCoordinatorDiskFull}
      - eval_time: 1m
        alertname: SynodCoordinatorDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: h1}
            exp_annotations: {summary: "The disk of coordinator h1 is full."}

  - name: etcd's keys near their quota, then the alarm
    interval: 1m
    input_series:
      - {series: 'synod_etcd_bytes{instance="h1"}', values: 90x30}
      - {series: 'synod_etcd_quota_bytes{instance="h1"}', values: 0x14 100x15}
      - {series: 'synod_etcd_alarm_nospace{instance="h1"}', values: 0x25 1x4}
    alert_rule_test:
      - {eval_time: 14m, alertname: SynodEtcdNearQuota}
      - eval_time: 25m
        alertname: SynodEtcdNearQuota
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "etcd's keys use 90% of synod.etcd.quota."}
      - {eval_time: 25m, alertname: SynodEtcdNoSpace}
      - eval_time: 26m
        alertname: SynodEtcdNoSpace
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "etcd's alarm NOSPACE is active: puts fail."}

  - name: a state limit of 0 is no limit
    interval: 1m
    input_series:
      - {series: 'synod_state_bytes{instance="h1"}', values: 90x30}
      - {series: 'synod_state_limit_bytes{instance="h1"}', values: 0x14 100x15}
    alert_rule_test:
      - {eval_time: 14m, alertname: SynodStateNearLimit}
      - eval_time: 25m
        alertname: SynodStateNearLimit
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The znodes use 90% of synod.stateLimit."}

  - name: a restart is no election
    interval: 1m
    input_series:
      - {series: 'synod_elections{instance="h1"}', values: 9x9 0x10 1+1x5}
      - {series: 'synod_elections{instance="h2"}', values: 0x9 1x16}
    alert_rule_test:
      - {eval_time: 15m, alertname: SynodFrequentElections}
      - eval_time: 25m
        alertname: SynodFrequentElections
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The coordinators changed their leader more than three times in 15 minutes."}

  - name: no leader, also when Prometheus has started without a cluster to tell it the targets
    interval: 1m
    alert_rule_test:
      - eval_time: 2m
        alertname: SynodNoLeadingMaster
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "No master is the leader. Running tasks continue, but none can start."}

  - name: no leader, also when no server can be scraped
    interval: 1m
    input_series:
      - {series: 'up{job="synod-master",instance="h1"}', values: 1 1 0 0}
      - {series: 'master_elected{job="synod-master",instance="h1"}', values: 1 1 stale}
      - {series: 'up{job="synod-scheduler",instance="h1"}', values: 1 1 0 0}
      - {series: 'synod_scheduler_leader{job="synod-scheduler",instance="h1"}', values: 1 1 stale}
    alert_rule_test:
      - {eval_time: 2m, alertname: SynodNoLeadingMaster}
      - eval_time: 3m
        alertname: SynodNoLeadingMaster
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "No master is the leader. Running tasks continue, but none can start."}
      - {eval_time: 2m, alertname: SynodNoLeadingScheduler}
      - eval_time: 3m
        alertname: SynodNoLeadingScheduler
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "No app scheduler is the leader. Apps are not restarted, and app alerts cannot fire."}

  - name: a master failover does not restart the wait
    interval: 1m
    input_series:
      - {series: 'master_slaves_unreachable{instance="h1"}', values: 1 1 1 stale}
      - {series: 'master_slaves_unreachable{instance="h2"}', values: _ _ _ 1 1 1}
    alert_rule_test:
      - {eval_time: 4m, alertname: SynodAgentUnreachable}
      - eval_time: 5m
        alertname: SynodAgentUnreachable
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Unreachable agents: 1."}

  - name: full servers
    interval: 1m
    input_series:
      - {series: 'synod_state_write_failing{instance="h1"}', values: 1 1}
      - {series: 'synod_agent_accepts_tasks{instance="h1"}', values: 0x10}
      - {series: 'master_cpus_percent{instance="h1"}', values: 0.5x30}
      - {series: 'master_mem_percent{instance="h1"}', values: 0.95x30}
    alert_rule_test:
      - {eval_time: 0m, alertname: SynodClusterStateWritesFailing}
      - eval_time: 1m
        alertname: SynodClusterStateWritesFailing
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "The coordination service rejects the master's writes of the cluster state."}
      - {eval_time: 9m, alertname: SynodAgentNotAcceptingTasks}
      - eval_time: 10m
        alertname: SynodAgentNotAcceptingTasks
        exp_alerts:
          - exp_labels: {severity: warning, instance: h1}
            exp_annotations: {summary: "Agent h1 accepts no tasks: its disk is full, or it is leaving."}
      - {eval_time: 29m, alertname: SynodCapacityLow}
      - eval_time: 30m
        alertname: SynodCapacityLow
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "95% of the cluster's CPU or memory is allocated."}

  - name: a volume on a node is no reason for an alert, but a lack of spare capacity is
    interval: 1m
    input_series:
      - {series: 'synod_critical_nodes{cause="no_capacity"}', values: 2x30}
      - {series: 'synod_critical_nodes{cause="control_plane"}', values: 0x30}
      - {series: 'synod_critical_nodes{cause="bound"}', values: 1x30}
      - {series: 'synod_app_on_one_node{app="web",node="a1"}', values: 1x30}
    alert_rule_test:
      - {eval_time: 29m, alertname: SynodNodeLossNotSurvived}
      - eval_time: 30m
        alertname: SynodNodeLossNotSurvived
        exp_alerts:
          - exp_labels: {severity: warning, cause: no_capacity}
            exp_annotations: {summary: "Nodes whose loss would not be restored (no_capacity): 2. Run: synod doctor"}
      - {eval_time: 29m, alertname: SynodAppOnOneNode}
      - eval_time: 30m
        alertname: SynodAppOnOneNode
        exp_alerts:
          - exp_labels: {severity: warning, app: web, node: a1}
            exp_annotations: {summary: "All instances of web run on a1. Run: synod rebalance"}

  - name: a stopped app is not down
    interval: 1m
    input_series:
      - {series: 'synod_app_instances_desired{app="web"}', values: 2x15}
      - {series: 'synod_app_instances_ready{app="web"}', values: 0x5 1x9}
      - {series: 'synod_app_instances_desired{app="stopped"}', values: 0x15}
      - {series: 'synod_app_instances_ready{app="stopped"}', values: 0x15}
    alert_rule_test:
      - {eval_time: 4m, alertname: SynodAppDown}
      - eval_time: 5m
        alertname: SynodAppDown
        exp_alerts:
          - exp_labels: {severity: critical, app: web}
            exp_annotations: {summary: "web has no ready instance. Run: synod describe web"}
      - {eval_time: 6m, alertname: SynodAppDown}
      - {eval_time: 14m, alertname: SynodAppInstancesMissing}
      - eval_time: 15m
        alertname: SynodAppInstancesMissing
        exp_alerts:
          - exp_labels: {severity: warning, app: web}
            exp_annotations: {summary: "web lacks ready instances: 1."}

  - name: old restarts do not count again after a scheduler failover
    interval: 1m
    input_series:
      - {series: 'synod_app_restarts_total{app="web",instance="h1"}', values: 50x9 stale}
      - {series: 'synod_app_restarts_total{app="web",instance="h2"}', values: _x10 50x9 51+1x9}
      - {series: 'synod_app_status{app="web",state="Degraded",reason="CrashLoop"}', values: _x20 1x9}
    alert_rule_test:
      - {eval_time: 19m, alertname: SynodAppRestartingOften}
      - eval_time: 29m
        alertname: SynodAppRestartingOften
        exp_alerts:
          - exp_labels: {severity: warning, app: web}
            exp_annotations: {summary: "web restarted more than five times in an hour."}
      - {eval_time: 24m, alertname: SynodAppCrashLooping}
      - eval_time: 25m
        alertname: SynodAppCrashLooping
        exp_alerts:
          - exp_labels: {severity: warning, app: web}
            exp_annotations: {summary: "web is in a crash loop. Run: synod logs web"}

  - name: deployments
    interval: 1m
    input_series:
      - {series: 'synod_deployment_state{app="a",state="failed"}', values: _ 1}
      - {series: 'synod_deployment_state{app="b",state="rolled_back"}', values: 1x70}
      - {series: 'synod_deployment_state{app="c",state="running"}', values: 1x29 stale}
      - {series: 'synod_deployment_state{app="c",state="paused"}', values: _x30 1x30}
      - {series: 'synod_deployment_state{app="d",state="succeeded"}', values: 1x70}
    alert_rule_test:
      - {eval_time: 0m, alertname: SynodDeploymentFailed}
      - eval_time: 1m
        alertname: SynodDeploymentFailed
        exp_alerts:
          - exp_labels: {severity: warning, app: a}
            exp_annotations: {summary: "The latest deployment of a failed."}
      - eval_time: 59m
        alertname: SynodDeploymentRolledBack
        exp_alerts:
          - exp_labels: {severity: info, app: b}
            exp_annotations: {summary: "A deployment of b was rolled back."}
      - {eval_time: 61m, alertname: SynodDeploymentRolledBack}
      - {eval_time: 59m, alertname: SynodDeploymentStuck}
      - eval_time: 60m
        alertname: SynodDeploymentStuck
        exp_alerts:
          - exp_labels: {severity: warning, app: c}
            exp_annotations: {summary: "A deployment of c has been running or paused for an hour."}

  - name: a successful run resolves the alert of a job
    interval: 1m
    input_series:
      - {series: 'synod_job_last_run_failed{job_name="report"}', values: 1 0}
    alert_rule_test:
      - eval_time: 0m
        alertname: SynodJobFailed
        exp_alerts:
          - exp_labels: {severity: warning, job_name: report}
            exp_annotations: {summary: "The last run of the job report failed."}
      - {eval_time: 1m, alertname: SynodJobFailed}

  - name: a task without a memory limit is never near it
    interval: 1m
    input_series:
      - {series: 'synod_task_memory_bytes{name="web.1"}', values: 95x15}
      - {series: 'synod_task_memory_limit_bytes{name="web.1"}', values: 100x15}
      - {series: 'synod_task_memory_bytes{name="free.1"}', values: 95x15}
    alert_rule_test:
      - {eval_time: 14m, alertname: SynodTaskMemoryNearLimit}
      - eval_time: 15m
        alertname: SynodTaskMemoryNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, name: web.1}
            exp_annotations: {summary: "web.1 uses 95% of its memory limit."}

  - name: only 5xx responses are errors
    interval: 1m
    input_series:
      - {series: 'synod_requests_total{to="/web",code="200"}', values: 0+90x10}
      - {series: 'synod_requests_total{to="/web",code="503"}', values: 0+10x10}
      - {series: 'synod_requests_total{to="/api",code="404"}', values: 0+90x10}
    alert_rule_test:
      - {eval_time: 5m, alertname: SynodIngressErrors}
      - eval_time: 10m
        alertname: SynodIngressErrors
        exp_alerts:
          - exp_labels: {severity: warning, to: /web}
            exp_annotations: {summary: "10% of the ingress requests to /web fail."}

  - name: certificates are announced by how they are renewed, and backups age
    interval: 5m
    input_series:
      # They expire after 30 days and one hour, and after 15 days and one hour.
      - {series: 'synod_certificate_expiry_timestamp_seconds{kind="node",name="h1",renewal="manual"}', values: 2595600x320}
      - {series: 'synod_certificate_expiry_timestamp_seconds{kind="node",name="h2",renewal="automatic"}', values: 1299600x320}
      - {series: synod_last_backup_timestamp_seconds, values: 0x320}
    alert_rule_test:
      - {eval_time: 1h, alertname: SynodCertificateExpiring}
      - eval_time: 70m
        alertname: SynodCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, kind: node, name: h1}
            exp_annotations: {summary: "The node certificate h1 expires within 30 days."}
      - {eval_time: 2h, alertname: SynodCertificateNotRenewed}
      - eval_time: 130m
        alertname: SynodCertificateNotRenewed
        exp_alerts:
          - exp_labels: {severity: warning, name: h2}
            exp_annotations: {summary: "The automatic renewal of the certificate h2 is overdue."}
      - {eval_time: 25h, alertname: SynodBackupOld}
      - eval_time: 26h
        alertname: SynodBackupOld
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The last backup of the cluster is older than 25 hours."}
