// What the page knows: rows by key, as the masters told them last. Pure but for the clock that it is given.
import { Change, Facts, Happening, Job, Me, TableName, Tables, Task, Used } from './shapes';

export type Rows = { [T in TableName]: Map<string, Tables[T]> };

// loading: nothing was heard yet. changing: a master answers that none leads. silent: none answers.
export type Line = 'loading' | 'live' | 'changing' | 'silent';

export interface Sample {
  at_ms: number;
  cpus: number;
  mem: number;
}

const names: TableName[] = [
  'coordinators',
  'masters',
  'agents',
  'frameworks',
  'tasks',
  'used',
  'events',
  'app_events',
  'scheduler',
  'apps',
  'jobs',
];
// Ten minutes of each task, if it is told every 5 seconds.
const samplesMax = 120;

export class Store {
  readonly rows: Rows = {
    coordinators: new Map(),
    masters: new Map(),
    agents: new Map(),
    frameworks: new Map(),
    tasks: new Map(),
    used: new Map(),
    events: new Map(),
    app_events: new Map(),
    scheduler: new Map(),
    apps: new Map(),
    jobs: new Map(),
  };
  readonly samples = new Map<string, Sample[]>();
  facts: Facts = {};
  me: Me | null = null;
  // Why this browser may see nothing; '': it may.
  signIn = '';
  number = '';
  line: Line = 'loading';
  // Why the line is as it is, and since when, by this machine's clock.
  trouble = '';
  lineSince = 0;
  heardAt = 0;
  // The masters' clock less this machine's.
  private ahead = 0;
  private listeners = new Set<() => void>();
  private parts: Change[] = [];

  constructor(private readonly clock: () => number = Date.now) {
    this.lineSince = clock();
  }

  now(): number {
    return this.clock() + this.ahead;
  }

  // What happened in all of it, in no order.
  events(): Happening[] {
    return [...this.rows.events.values(), ...this.rows.app_events.values()];
  }

  subscribe(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  tell(): void {
    for (const listener of this.listeners) {
      listener();
    }
  }

  // What comes in parts is shown with the last of them: a part alone would look as if the rest were not there.
  apply(change: Change): void {
    this.parts.push(change);
    this.number = change.number;
    if (change.more) {
      return;
    }
    this.parts.splice(0).forEach((part) => this.take(part));
    this.ahead = change.now_at_ms - this.clock();
    this.heardAt = this.clock();
    this.put('live', '');
  }

  private take(change: Change): void {
    if (change.whole) {
      for (const name of names) {
        this.rows[name].clear();
      }
      this.facts = {};
    }
    for (const name of names) {
      const rows = this.rows[name] as Map<string, unknown>;
      for (const key of change.gone[name] ?? []) {
        rows.delete(key);
        if (name === 'tasks') {
          this.samples.delete(key);
        }
      }
      for (const [key, row] of Object.entries(change.set[name] ?? {})) {
        rows.set(key, row);
      }
    }
    Object.assign(this.facts, change.set.facts);
    for (const [key, used] of Object.entries(change.set.used ?? {})) {
      this.sample(key, change.now_at_ms, used);
    }
  }

  // Tells whoever listens, also if nothing else changed.
  put(line: Line, trouble: string): void {
    if (line !== this.line) {
      this.lineSince = this.clock();
    }
    this.line = line;
    this.trouble = trouble;
    this.tell();
  }

  private sample(key: string, at_ms: number, [cpus, mem]: Used): void {
    const samples = this.samples.get(key) ?? [];
    samples.push({ at_ms, cpus, mem });
    if (samples.length > samplesMax) {
      samples.shift();
    }
    this.samples.set(key, samples);
  }
}

const live = new Set(['TASK_STAGING', 'TASK_STARTING', 'TASK_RUNNING', 'TASK_KILLING', 'TASK_UNREACHABLE']);

export function lives(task: Task): boolean {
  return live.has(task.state);
}

export function hasQuorum(facts: Facts): boolean {
  const quorum = facts.quorum;
  return quorum === undefined || (quorum.alive > quorum.of / 2 && quorum.leader !== '');
}

// "web.1" and "team/web.1" are of "web" and "team/web"; '' if it has no number.
export function appOf(instance: string): string {
  return /\.\d+$/.test(instance) ? instance.replace(/\.\d+$/, '') : '';
}

// The job that a task is a run of; '' if there is none.
export function jobOfTask(jobs: Iterable<Job>, task: string): string {
  const has = (job: Job) =>
    [...job.runs, ...job.failed, ...job.succeeded].some((run) => run.tasks.some((one) => one.id === task));
  return [...jobs].find(has)?.job.id ?? '';
}
