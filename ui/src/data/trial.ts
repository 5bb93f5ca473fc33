// A change that is tried out on a share of the calls: how far it is, and what follows, in words.
import { age, moment, plural } from '../words';
import { lacksCalls } from './measures';
import { App, Rollout, WholeApp } from './shapes';

// What the app's definition says of it (docs/deployments.md).
export interface Canary {
  weight: number | number[];
  seconds?: number;
  hold?: boolean;
}

export interface Step {
  // In percent of the calls. 100: the new version replaces the former one.
  share: number;
  when: 'before' | 'now' | 'next';
}

interface Said {
  label: string;
  text: string;
}

export interface Trial {
  // "v42 has 10 % of the calls"
  heading: string;
  steps: Step[];
  held: boolean;
  // How far it is, and what happens next.
  text: string;
  goOn: Said;
  back: Said;
}

// In a list of apps, where no more than the reason is known.
export function trialWord(app: Pick<App, 'why'>): string {
  return { canary: 'canary', held: 'paused' }[app.why?.kind ?? ''] ?? '';
}

// Why the app is again what it was before its last trial; '' if that is not its last change.
export function wentBack(app: Pick<WholeApp, 'notes' | 'versions' | 'last_deployment'>): string {
  const last = app.versions?.[0];
  if (last?.by !== 'synod') {
    return '';
  }
  // The cause is shown with the last deployment where the scheduler reports that; else it is in a note.
  // That can be older than the version, which is stored afterwards, but not than the change that was tried.
  const tried = app.versions?.[1];
  const since = (tried && tried.by !== 'synod' ? tried : last).at_ms;
  const note = app.notes.find((one) => one.kind === 'went_back' && one.at_ms >= since);
  const cause = app.last_deployment?.state === 'rolled_back' ? '' : note?.text;
  return `it was rolled back automatically${cause ? `, because ${cause}` : ''}`;
}

// "v41" and "v42"
export function versionsSaid(app: WholeApp, rollout: Rollout): { from: string; to: string } {
  const named = (version: string, other: string) => {
    const number = app.versions?.find((one) => one.version === version)?.number;
    return number === undefined ? other : `v${number}`;
  };
  return { from: named(rollout.from, 'the previous version'), to: named(rollout.to, 'the new version') };
}

// `told` is null as long as nobody has said what the definition is.
export function trialOf(app: WholeApp, told: Canary | null, now: number): Trial | null {
  const rollout = app.rollout;
  const canary = rollout?.canary;
  if (!rollout || !canary) {
    return null;
  }
  const { from, to } = versionsSaid(app, rollout);
  // A definition that was asked for a moment ago may be another one's.
  const weights = told ? [told.weight].flat() : [];
  const definition = weights.length === canary.of && weights[canary.step - 1] === canary.weight ? told : null;
  const shares = [...(definition ? weights : [canary.weight]), 100];
  const at = shares.indexOf(canary.weight);

  const last = canary.step >= canary.of;
  const more = last ? 'all requests' : definition ? `${shares[at + 1]} %` : 'a larger share';
  const follows = last ? `it replaces ${from}` : `it gets ${more}`;
  const then = definition?.hold ? 'it waits for promotion' : follows;
  const waits = rollout.held && canary.passed;
  const until = canary.until_ms;

  const progress = () => {
    if (waits) {
      return `it has passed and is waiting for promotion${until > 0 && until <= now ? ` since ${moment(until, now)}` : ''}`;
    }
    if (rollout.held) {
      return 'it is paused, and keeps this share until you resume it';
    }
    if (until === 0) {
      const long = definition?.seconds === undefined ? '' : ` for ${age(definition.seconds * 1000)}`;
      return `it is starting; once it has been healthy${long}, ${then}`;
    }
    const proves = `it is evaluated until ${moment(until, now)}, for ${age(until - now + 999)} more`;
    const answers = canary.answers;
    if (answers && lacksCalls(answers) && !canary.passed) {
      const had = answers.new.count.toLocaleString('en');
      const calls = `it waits for ${plural(answers.count_min, 'request')} and has received ${had}`;
      return `${until > now ? `${proves}, and ` : ''}${calls}; then ${then}`;
    }
    return until > now ? `${proves}; then ${then}` : `it has passed; now ${then}`;
  };
  return {
    heading: `${to} has ${canary.weight} % of requests`,
    steps: shares.map((share, i) => ({ share, when: i < at ? 'before' : i === at ? 'now' : 'next' })),
    held: rollout.held,
    text: `Step ${canary.step} of ${canary.of}: ${progress()}.`,
    goOn: {
      label: waits ? `Promote to ${more}` : 'Resume',
      text: !waits
        ? `${to} is evaluated further with ${canary.weight} % of requests.`
        : last
          ? `${to} replaces ${from}, instance by instance.`
          : `${to} gets ${more} of requests; ${from} keeps running in full.`,
    },
    back: {
      label: `Roll back to ${from}`,
      text: `All requests go to ${from}, which is still running, and ${to} is stopped. This happens automatically if ${to} fails.`,
    },
  };
}
