// The last things that people and leaders did, and one line for each app that fails, however often it does.
import { h } from 'preact';
import { Happening } from '../data/shapes';
import { to } from '../route';
import { plural, when } from '../words';

// Steps on the way to what is wanted: they stand with the app, and in the history.
const usual = new Set(['launched', 'running', 'healthy', 'restarting', 'killed', 'superfluous']);
const lines_max = 6;

export interface Late {
  at_ms: number;
  number: number;
  text: string;
}

export function lateOf(events: Happening[], now: number): Late[] {
  const failures = new Map<string, Happening[]>();
  const others: Late[] = [];
  for (const event of events.filter((one) => !usual.has(one.kind))) {
    if (event.half !== 'apps' || event.kind !== 'ended') {
      others.push({ ...event, text: event.text + (event.consequence ? `; ${event.consequence}` : '') });
    } else if (event.consequence) {
      // Else it was ended on purpose.
      const app = event.subject?.id ?? '';
      failures.set(app, [...(failures.get(app) ?? []), event]);
    }
  }
  const failed = [...failures].map(([app, all]): Late => {
    const last = all.reduce((a, b) => (a.number > b.number ? a : b));
    const first = Math.min(...all.map((one) => one.at_ms));
    const text = all.length === 1 ? last.text : `${app} failed, ${plural(all.length, 'time')} since ${when(first, now)}`;
    return { at_ms: last.at_ms, number: last.number, text };
  });
  return [...others, ...failed].sort((a, b) => b.at_ms - a.at_ms || b.number - a.number).slice(0, lines_max);
}

export function Lately({ events, now }: { events: Happening[]; now: number }) {
  const last = lateOf(events, now);
  return (
    <section>
      <h2>Recent events</h2>
      {last.length === 0 && <p class="soft">No events yet.</p>}
      <ol class="log">
        {last.map((event) => (
          <li key={event.number}>
            <time>{when(event.at_ms, now)}</time>
            <span>{event.text}</span>
          </li>
        ))}
      </ol>
      <p>
        <a class="link" href={to.history()}>
          All events
        </a>
      </p>
    </section>
  );
}
