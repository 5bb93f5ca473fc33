// The shapes of what the masters answer (docs/formats/console.md, cluster-view.md), as far as the page shows them.

export interface Link {
  kind: string;
  id: string;
  name: string;
}

export interface Why {
  kind: string;
  level: 'bad' | 'waits';
  text: string;
  next: string;
  next_at_ms: number;
  links: Link[];
}

export interface Amounts {
  cpus: number;
  mem: number;
  disk?: number;
  ports?: string;
}

export interface Coordinator {
  address: string;
  name: string;
  state: string;
  zxid: string;
  znodes: number;
  sessions: number;
  connections: number;
  fsync_p99_ms: number;
  version?: string;
  etcd?: { keys: number; size_bytes: number; quota_bytes: number; alarms: string[] };
}

export interface Master {
  address: string;
  name: string;
  id: string;
  leader: boolean;
}

export interface Agent {
  id: string;
  name: string;
  hostname: string;
  address: string;
  state: string;
  note: string;
  attributes?: Record<string, string>;
  total: Amounts;
  offered: Amounts;
  allocated: Amounts;
  used: Amounts;
  why?: Why | null;
  since_at_ms?: number;
  drain?: { since_at_ms: number; ends_tasks: boolean; tasks_left: number } | null;
  tasks?: number;
}

export interface Framework {
  id: string;
  name: string;
  state: string;
  roles: string[];
  share_percent: number;
  tasks: number;
  offers: number;
  waits: string;
  why?: Why | null;
  fair_share_percent?: number;
  weight?: number;
}

export interface Task {
  id: string;
  name: string;
  framework_id: string;
  framework: string;
  agent_id: string;
  agent: string;
  state: string;
  pid: number;
  started_at_ms: number;
  cpus: number;
  mem: number;
  ports: number[];
  message: string;
  why?: Why | null;
  ended_at_ms?: number;
  last_line?: string;
}

export interface WholeTask extends Task {
  executor_id?: string;
  life?: { state: string; at_ms: number; text: string }[];
  usage?: [number, number, number][];
}

// One life of an instance. `name` is that of the instance where the run stands alone.
export interface PastRun {
  number: number;
  task_id: string;
  agent_id: string;
  agent: string;
  version: number;
  started_at_ms: number;
  ended_at_ms: number;
  failed: boolean;
  how: string;
  last_lines: string[];
  name?: string;
}

export interface AppStatus {
  // Healthy, Progressing, Pending, Degraded, Failed or Stopped
  state: string;
  reason: string;
  // Not in the rows of the list.
  since_at_ms?: number;
}

export interface App {
  status?: AppStatus;
  last_deployment?: { state: string; reason: string; message: string } | null;
  name: string;
  command: string;
  argv: string[];
  instances: number;
  running: number;
  cpus: number;
  mem: number;
  disk: number;
  ports: number;
  protection?: { kind: string; text: string }; // of a stateful app
  global?: boolean; // one instance on each matching node
  // The Compose project that it is a service of.
  project?: string;
  // It only reserves resources for a member of this ensemble.
  ensemble?: string;
  // How many instances have exited for good. Absent for an ordinary service.
  completed?: number;
  // Its instances stay with their persistent volumes.
  keeps_volumes?: boolean;
  // Absent if `mem` is the limit.
  mem_limit?: number | 'unlimited';
  removed: boolean;
  changing: boolean;
  deployment: string;
  waits_for: string[];
  misfits: string;
  restart_policy: string;
  why?: Why | null;
  version: number;
  states?: Record<string, number>;
  // In a row, of all its instances that are not well again.
  failures?: number;
  last_words?: PastRun | null;
  since_at_ms?: number;
  configured_at_ms?: number;
  changed_at_ms?: number;
}

export interface Instance {
  primary?: boolean;
  name: string;
  phase: string;
  // healthy, starting, waiting, failed, stopping or finished
  state?: string;
  task_id: string;
  agent_id: string;
  agent: string;
  ports: number[];
  healthy: boolean | null;
  restarts: number;
  failures: number;
  age_ms: number;
  last: string;
  why?: Why | null;
  since_at_ms?: number;
  started_at_ms?: number;
  next_try_at_ms?: number;
  last_line?: string;
  // It runs, after failures that are not forgotten yet.
  recovers?: boolean;
  runs?: PastRun[];
  health?: { healthy: boolean; text: string; at_ms: number } | null;
  old?: boolean;
  // The result of the last health check, if it failed.
  probe?: string;
}

export interface Note {
  sequence: number;
  at_ms: number;
  task: string;
  task_id: string;
  agent_id: string;
  kind: string;
  text: string;
}

export interface Version {
  version: string;
  number: number;
  first: boolean;
  at_ms: number;
  by?: string;
  kind: string;
  runs: boolean;
  // How it fared while it was the app's, as far as the scheduler that leads has seen it.
  fared?: { since_at_ms: number; until_at_ms: number; ran: boolean; failures: number } | null;
  // 'stable', 'failed', or '' while that is not known.
  mark?: string;
  mark_message?: string;
  // The last stable version before the current one.
  rollback_target?: boolean;
  changes: { field: string; from: string; to: string }[];
}

// An instance of a rollout: which one is found among the app's by its task.
export interface Side {
  task_id: string;
  agent: string;
  state: string;
  since_at_ms: number;
}

export interface Answered {
  count: number;
  failed: number;
  mean_ms: number | null;
}

// The calls of both versions, since this step of a trial began.
export interface Answers {
  new: Answered;
  former: Answered;
  // In percentage points above the former version's share.
  failed_percent_max: number;
  // The step does not pass before the new version has had so many.
  count_min: number;
}

export interface Rollout {
  deployment: string;
  held: boolean;
  // While the new version has a share of the calls, in percent, beside all of the former one.
  canary?: {
    weight: number;
    step: number;
    of: number;
    passed: boolean;
    until_ms: number;
    answers?: Answers | null;
  } | null;
  since_at_ms: number;
  from: string;
  to: string;
  done: number;
  of: number;
  serving: number;
  serving_min: number;
  extra_max: number;
  pairs: { place: number; old: Side | null; new: Side | null }[];
  waits_for: string[];
}

export interface WholeApp extends App {
  tasks: Instance[];
  notes: Note[];
  versions?: Version[];
  rollout?: Rollout | null;
}

export interface Member {
  id: number;
  agent: string;
  agent_id: string;
  address: string;
  role: string;
  version: string;
}

export interface Ensemble {
  name: string;
  state: string;
  message: string;
  connect: string;
  members: Member[];
  deleting: boolean;
  definition: { ensemble: { members: number }; cpus: number; mem: number };
}

export interface Run {
  id: string;
  due_ms: number;
  created_ms: number;
  finished_ms: number;
  started: boolean;
  succeeded: boolean;
  why: string;
  tasks: { id: string; agent_id: string; state: string; started_ms: number; finished_ms: number }[];
}

export interface Job {
  job: {
    id: string;
    description?: string;
    run?: { cmd?: string; cpus?: number; mem?: number; disk?: number };
    schedules?: { id: string; cron: string; timezone?: string; enabled?: boolean }[];
  };
  removed: boolean;
  next_ms: number;
  // Under way; then those that ended, the latest first.
  runs: Run[];
  succeeded: Run[];
  failed: Run[];
  successes: number;
  failures: number;
  last_succeeded: boolean;
  last_success_ms: number;
  last_failure_ms: number;
  skipped_ms: number;
  skipped_why: string;
  // Its timetable rests.
  pause?: { since_ms: number; by: string; why: string };
}

export interface Happening {
  number: number;
  at_ms: number;
  half?: 'coordination' | 'resources' | 'apps';
  kind: string;
  subject?: Link | null;
  text: string;
  consequence?: string;
}

export interface Condition {
  code: string;
  severity: 'critical' | 'warning' | 'info';
  kind: string;
  object: string;
  cause: string;
  advice: string;
}

export interface Health {
  conditions?: Condition[];
  ok: boolean;
  trouble: string;
  text: string;
}

export interface Quorum {
  alive: number;
  of: number;
  leader: string;
  zxid: string;
  znodes: number;
  sessions: number;
  fsync_p99_ms: number;
}

export interface Failover {
  from: string;
  from_name: string;
  cause: string;
  at_ms: number;
  elected_ms: number | null;
  agents_back: number;
  agents: number;
  agents_back_ms: number | null;
  first_offer_ms: number | null;
}

export interface Leader {
  address: string;
  name: string;
  epoch: number;
  since_at_ms: number;
}

export interface Facts {
  health?: Health;
  quorum?: Quorum;
  leader?: Leader;
  failover?: Failover | null;
}

// What the masters know of the scheduler of apps.
export interface Scheduler {
  leader: string;
  subscribed: boolean;
  framework_id: string;
  // Why apps and jobs are not known by now, or cannot be changed.
  trouble: string;
}

// [cpus, mem]
export type Used = [number, number];

export interface Tables {
  coordinators: Coordinator;
  masters: Master;
  agents: Agent;
  frameworks: Framework;
  tasks: Task;
  used: Used;
  events: Happening;
  app_events: Happening;
  // One row, `state`.
  scheduler: Scheduler;
  apps: App;
  jobs: Job;
}

export type TableName = keyof Tables;

export interface Change {
  number: string;
  whole: boolean;
  // The rest follows at once.
  more?: boolean;
  now_at_ms: number;
  set: { facts?: Facts } & { [T in TableName]?: Record<string, Tables[T]> };
  gone: { [T in TableName]?: string[] };
}

export interface Me {
  master: { address: string; name: string; leads: boolean };
  leader: { address: string; name: string } | null;
  caller: string;
  may: { change_apps: boolean; change_cluster: boolean; change_znodes: boolean; read_output: boolean };
  why_not: string;
  // People may log in elsewhere.
  provider?: boolean;
  // From masters that keep rights.
  who?: {
    name: string;
    groups: string[];
    proof: string;
    rights?: 'open' | 'rehearse' | 'on';
    // The caller's greatest right at each place that has grants.
    places?: { place: string; right: 'see' | 'read' | 'change' | 'enter' | 'own' }[];
  };
}
