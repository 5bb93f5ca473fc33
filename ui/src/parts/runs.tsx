// Runs: one life of an instance each. The longer it lived the higher its mark; those that failed have last words.
import { h } from 'preact';
import { PastRun } from '../data/shapes';
import { to } from '../route';
import { age, clock, span } from '../words';

// What a place ran, and runs now: `ended_at_ms` 0.
export type Run = PastRun;

const heights = { least: 5, most: 20 };
const day_ms = 86_400_000;

// On a logarithmic scale from a second to a day.
export function heightOf(lived_ms: number): number {
  const part = Math.log(Math.max(1000, lived_ms) / 1000) / Math.log(day_ms / 1000);
  return Math.round(heights.least + (heights.most - heights.least) * Math.min(1, part));
}

const livedOf = (run: Run, now: number) =>
  run.started_at_ms ? Math.max(0, (run.ended_at_ms || now) - run.started_at_ms) : 0;

export function runSaid(run: Run, now: number): string {
  const lived = livedOf(run, now);
  if (!run.ended_at_ms) {
    return `Run ${run.number} has been running for ${age(lived)}`;
  }
  const after = run.started_at_ms ? ` after ${span(lived)}` : ' before it ran';
  return `Run ${run.number} ${run.failed ? 'failed' : 'ended'} at ${clock(run.ended_at_ms)}${after}${run.how && `, ${run.how}`}`;
}

interface Marks {
  name: string;
  runs: Run[];
  picked: number;
  pick: (number: number) => void;
  now: number;
}

export function RunMarks({ name, runs, picked, pick, now }: Marks) {
  const at = Math.max(
    0,
    runs.findIndex((run) => run.number === picked),
  );
  const step = (event: KeyboardEvent) => {
    const by = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[event.key];
    const next = by && runs[at + by];
    if (next) {
      event.preventDefault();
      const group = event.currentTarget as HTMLElement;
      pick(next.number);
      (group.children[at + by] as HTMLElement).focus();
    }
  };
  return (
    <span class="runs" role="radiogroup" aria-label={`Runs of ${name}`} onKeyDown={step}>
      {runs.map((run, i) => (
        <button
          type="button"
          role="radio"
          class={run.failed ? 'x' : run.ended_at_ms ? 'o' : ''}
          style={{ '--h': `${heightOf(livedOf(run, now))}px` }}
          aria-checked={run.number === picked}
          aria-label={runSaid(run, now)}
          title={runSaid(run, now)}
          tabIndex={i === at ? 0 : -1}
          onClick={() => pick(run.number)}
        />
      ))}
    </span>
  );
}

export function Lines({ lines }: { lines: string[] }) {
  return (
    <div class="lines">
      {lines.map((line) => (
        <div dir="auto">{line}</div>
      ))}
    </div>
  );
}

// The run that is picked: how it went, what it said last, and the ways to the others.
export function RunPanel({ runs, picked, pick, now, framework }: Omit<Marks, 'name'> & { framework: string }) {
  const at = runs.findIndex((run) => run.number === picked);
  const run = runs[at];
  if (!run) {
    return null;
  }
  const way = (label: string, to: Run | undefined) => (
    <button type="button" aria-disabled={to ? undefined : 'true'} onClick={() => to && pick(to.number)}>
      {label}
    </button>
  );
  return (
    <figure class="words">
      <figcaption>
        <b>{runSaid(run, now)}</b>
        {way('Previous run', runs[at - 1])}
        {way('Next run', runs[at + 1])}
        <a class="link" href={to.task(framework, run.task_id)}>
          Full log
        </a>
      </figcaption>
      {run.last_lines.length > 0 ? (
        <Lines lines={run.last_lines} />
      ) : (
        <small>{run.ended_at_ms ? 'Its last log lines were not recorded.' : 'Running.'}</small>
      )}
    </figure>
  );
}

// Below a reason in a list: whoever looks need not look for a log.
export function LastWords({ app, words, framework }: { app: string; words: Run; framework: string }) {
  return (
    <figure class="words">
      <figcaption>
        <small>
          Last log lines of {words.name ?? app}, run {words.number}
        </small>
        <a class="link" href={to.task(framework, words.task_id)}>
          Full log
        </a>
        {words.number > 1 && (
          <a class="link" href={to.app(app)}>
            {words.number === 2 ? 'Previous run' : `${words.number - 1} previous runs`}
          </a>
        )}
      </figcaption>
      <Lines lines={words.last_lines} />
    </figure>
  );
}

// The reason ends with its last line; where all of them stand below, once is enough.
export function withoutLastLine(text: string, lines: string[]): string {
  const last = lines[lines.length - 1];
  return last ? text.replace(`; it printed last: ${last}`, '') : text;
}

