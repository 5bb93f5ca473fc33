// The calls that a new version and the former one have answered, side by side on one scale.
import { amount } from '../words';
import { Answered, Answers } from './shapes';

interface Value {
  said: string;
  // On the scale, from 0 to 1; null: it has no place there.
  at: number | null;
}

export interface Measure {
  what: string;
  former: Value;
  new: Value;
  limit: number | null;
  verdict: string;
  worse: boolean;
}

const unknown: Value = { said: 'unknown', at: null };

// Of no calls no share has failed, and none has not.
const failedPercent = (of: Answered) => (of.count > 0 ? (100 * of.failed) / of.count : null);

// The share of failed calls above which the new version goes back.
const limitOf = (answers: Answers) => (failedPercent(answers.former) ?? 0) + answers.failed_percent_max;

function scaled(values: (number | null)[], unit: string): Value[] {
  const end = Math.max(...values.map((value) => value ?? 0)) || 1;
  return values.map((value) => (value === null ? unknown : { said: `${amount(value)} ${unit}`, at: value / end }));
}

function failures(answers: Answers): Measure {
  const [before, after, most] = [failedPercent(answers.former), failedPercent(answers.new), limitOf(answers)];
  const [former, fresh, limit] = scaled([before, after, most], '%');
  const worse = after !== null && after > most;
  const where = after === null ? 'the limit is' : worse ? 'above the limit of' : 'within the limit of';
  return { what: 'Failed', former, new: fresh, limit: limit.at, verdict: `${where} ${limit.said}`, worse };
}

// Less than this is what two versions differ by chance.
const slower_min = 1.5;

function time({ former: { mean_ms: before }, new: { mean_ms: after } }: Answers): Measure {
  const [former, fresh] = scaled([before, after], 'ms');
  const times = before && after ? after / before : 0;
  const worse = times >= slower_min;
  const faster = times <= 1 / slower_min ? `${amount(1 / times)} times as fast` : 'as before';
  const verdict = times === 0 ? '' : worse ? `${amount(times)} times as slow` : faster;
  return { what: 'Mean latency', former, new: fresh, limit: null, verdict, worse };
}

function calls(answers: Answers): Measure {
  const counted = (of: Answered) => ({ said: of.count.toLocaleString('en'), at: null });
  const [former, fresh] = [answers.former, answers.new].map(counted);
  const needed = answers.count_min.toLocaleString('en');
  const verdict = answers.count_min === 0 ? '' : lacksCalls(answers) ? `${needed} required` : `${needed} are enough`;
  return { what: 'Requests', former, new: fresh, limit: null, verdict, worse: false };
}

export const lacksCalls = (answers: Answers) => answers.new.count < answers.count_min;

export function measuresOf(answers: Answers): Measure[] {
  // Connections have no time.
  const timed = answers.former.mean_ms !== null || answers.new.mean_ms !== null;
  return [calls(answers), failures(answers), ...(timed ? [time(answers)] : [])];
}
