// What was wanted of an app and what ran, put together from its versions and notes.
import { Instance, Note, Version } from '../data/shapes';
import { Mark } from '../parts/lanes';
import { to } from '../route';
import { clock } from '../words';

interface Interval {
  begin: number;
  end: number;
}

const begins = new Set(['running']);
const ends = new Set(['ended', 'killed', 'superfluous']);

// When each launch ran. One whose beginning is no longer told has run since always.
export function intervals(notes: Note[], tasks: Instance[]): Interval[] {
  const launches = new Map<string, Interval>();
  for (const note of notes.filter((note) => note.task_id !== '')) {
    const there = launches.get(note.task_id);
    if (begins.has(note.kind)) {
      launches.set(note.task_id, { begin: note.at_ms, end: there?.end ?? Infinity });
    } else if (ends.has(note.kind)) {
      const launched = notes.some((other) => other.task_id === note.task_id && other.kind === 'launched');
      launches.set(note.task_id, { begin: there?.begin ?? (launched ? note.at_ms : -Infinity), end: note.at_ms });
    }
  }
  for (const task of tasks.filter((task) => task.phase === 'running' && !launches.has(task.task_id))) {
    launches.set(task.task_id, { begin: task.started_at_ms || -Infinity, end: Infinity });
  }
  return [...launches.values()];
}

// How many were wanted at `at`, from how many are wanted now and what changed since.
export function wantedAt(at: number, now: number, versions: Version[]): number {
  let wanted = now;
  for (const version of [...versions].sort((a, b) => b.at_ms - a.at_ms)) {
    const scaled = version.changes.find((change) => change.field === 'instances');
    if (version.at_ms > at && scaled && scaled.from !== '') {
      wanted = Number(scaled.from);
    }
  }
  return Number.isFinite(wanted) ? wanted : now;
}

// Spans in which fewer ran than were wanted.
export function shortages(ran: Interval[], wanted: number, versions: Version[], from: number, now: number): Interval[] {
  const times = ran
    .flatMap((one) => [one.begin, one.end])
    .concat(
      versions.map((version) => version.at_ms),
      from,
    );
  const steps = [...new Set(times.filter((at) => at >= from && at < now))].sort((a, b) => a - b);
  const spans: Interval[] = [];
  steps.forEach((at, i) => {
    const end = steps[i + 1] ?? now;
    const running = ran.filter((one) => one.begin <= at && one.end > at).length;
    const last = spans[spans.length - 1];
    if (running >= wantedAt(at, wanted, versions)) {
      return;
    }
    if (last?.end === at) {
      last.end = end;
    } else {
      spans.push({ begin: at, end });
    }
  });
  return spans;
}

// From when on it is known what ran. What has not changed since is known for longer than it was noted.
export function knownSince(app: Past, from: number, now: number): number {
  const unchanged = app.running >= app.instances && (app.since_at_ms ?? now) <= from;
  return unchanged ? from : Math.max(from, app.notes[0]?.at_ms ?? app.since_at_ms ?? now);
}

export function changesSaid(version: Version): string {
  return version.changes
    .map(({ field, from, to: now }) =>
      from === '' ? `${field}: ${now}` : now === '' ? `${field} removed` : `${field} ${from} → ${now}`,
    )
    .join(', ');
}

const briefly = (text: string) => (text.length > 40 ? `${text.slice(0, 38)}…` : text);

interface Past {
  name: string;
  instances: number;
  running: number;
  since_at_ms?: number;
  notes: Note[];
  tasks: Instance[];
  versions?: Version[];
}

export function marksOf(app: Past, from: number, now: number): Mark[] {
  const versions = app.versions ?? [];
  const href = to.app(app.name);
  const changes: Mark[] = versions
    .filter((version) => version.changes.length > 0)
    .map((version) => ({
      at_ms: version.at_ms,
      lane: 'top',
      kind: 'note',
      text: briefly(changesSaid(version)),
      title: changesSaid(version),
      href,
    }));
  const ended = app.notes.filter((note) => ['ended', 'gave_up', 'unhealthy'].includes(note.kind));
  // Nothing is known of what was before the first note.
  const first = app.notes.length > 0 ? Math.max(from, app.notes[0].at_ms) : now;
  const untold = app.notes.length === 0 && app.running < app.instances && app.since_at_ms;
  const known = shortages(intervals(app.notes, app.tasks), app.instances, versions, first, now);
  const causeOf = (span: Interval) => ended.find((note) => Math.abs(note.at_ms - span.begin) < 1000);
  const missing = (untold ? [{ begin: app.since_at_ms ?? now, end: now }] : known)
    // The blink that a start takes is no gap. One after a failure is: a crash loop may have no longer ones.
    .filter((span) => span.end - span.begin > 2000 || causeOf(span))
    .map((span): Mark => {
      const cause = causeOf(span);
      return {
        at_ms: span.begin,
        until_ms: span.end,
        lane: 'bottom',
        kind: 'miss',
        href,
        text: cause ? briefly(`${cause.task} ${cause.text}`) : 'too few',
      };
    });
  const since = knownSince(app, from, now);
  const before: Mark = {
    at_ms: from,
    until_ms: since,
    lane: 'bottom',
    kind: 'unknown',
    text: `no data before ${clock(since).slice(0, 5)}`,
    href,
  };
  return [...changes, ...missing, ...(since > from + 60_000 ? [before] : [])];
}
