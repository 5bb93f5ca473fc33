// Usage through time, with its limit: a line for each of those that are compared.
import { h } from 'preact';
import { Sample } from '../data/store';
import { clock } from '../words';

const width = 320;
// Room for the limit's line.
const above = 8;

interface Props {
  title: string;
  limit: number;
  said: string;
  lines: Sample[][];
  value: (sample: Sample) => number;
  height: number;
  words: (value: number) => string;
}

interface Frame {
  from: number;
  to: number;
  top: number;
  height: number;
}

const yOf = (value: number, { top, height }: Frame) => height - 1 - ((height - 1 - above) * value) / (top || 1);

export function points(samples: Sample[], value: (sample: Sample) => number, frame: Frame): string {
  const xOf = (at: number) => (width * (at - frame.from)) / (frame.to - frame.from || 1);
  return samples.map((sample) => `${xOf(sample.at_ms).toFixed(1)},${yOf(value(sample), frame).toFixed(1)}`).join(' ');
}

export function Plot({ title, limit, said, lines, value, height, words }: Props) {
  const drawn = lines.filter((samples) => samples.length > 1);
  const head = (
    <h2>
      {title} <small>{said}</small>
    </h2>
  );
  if (drawn.length === 0) {
    return (
      <section>
        {head}
        <small>No data yet.</small>
      </section>
    );
  }
  const all = drawn.flat();
  const most = all.reduce((max, sample) => Math.max(max, value(sample)), 0);
  const from = all.reduce((min, sample) => Math.min(min, sample.at_ms), Infinity);
  const to = all.reduce((max, sample) => Math.max(max, sample.at_ms), 0);
  const line = limit === Infinity ? 0 : limit;
  const frame = { from, to, top: Math.max(line, most), height };
  const last = Math.max(...drawn.map((samples) => value(samples[samples.length - 1])));
  const figures = `${words(last)}, peak ${words(most)}`;
  return (
    <section>
      {head}
      <svg viewBox={`0 0 ${width} ${height}`} role="img" aria-label={`${title}: now ${figures}`} fill="none">
        <path d={`M0 ${height - 0.5}H${width}`} stroke="var(--line)" />
        {line > 0 && <path d={`M0 ${yOf(line, frame)}H${width}`} stroke="var(--bad)" stroke-dasharray="4 4" />}
        {drawn.map((samples) => (
          <polyline points={points(samples, value, frame)} stroke="var(--r)" stroke-width="1.5" />
        ))}
      </svg>
      <small>
        {clock(from).slice(0, 5)} to now: {figures}
      </small>
    </section>
  );
}
