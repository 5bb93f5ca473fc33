// The rows of the list of apps. The members of an ensemble are one row, and so are the services of a Compose project.
import { store } from '../parts/page';
import { severityOf } from '../parts/status';
import { App, Condition, Ensemble, Why } from './shapes';

export interface Listed extends App {
  // Absent for a single app. `worst` is the part whose status and reason the row shows.
  of?: { kind: 'ensemble' | 'project'; parts: App[]; worst: App };
}

// 0: unhealthy, 1: in progress, 2: nothing to do.
export function need(app: Listed): 0 | 1 | 2 {
  if (app.of) {
    return need(app.of.worst);
  }
  // Progressing and Pending do not say whether anybody is affected; a condition does.
  const severity = app.status ? severityOf(app.status) : 1;
  const isAboutIt = (one: Condition) => one.kind === 'app' && one.object === app.name;
  return severity === 1 && store.facts.health?.conditions?.some(isAboutIt) ? 0 : severity;
}

export const sumOf = (apps: App[], value: (app: App) => number | undefined): number =>
  apps.reduce((sum, app) => sum + (value(app) ?? 0), 0);

// A completed migration does not make its project "Stopped".
const rank = (app: App): number => need(app) + (app.status?.state === 'Stopped' ? 1 : 0);

const worstOf = (apps: App[]): App => apps.reduce((worst, app) => (rank(app) < rank(worst) ? app : worst));

function together(kind: 'ensemble' | 'project', name: string, parts: App[], worst: App): Listed {
  const states = Object.keys(worst.states ?? {}).map((state) => [state, sumOf(parts, (app) => app.states?.[state])]);
  return {
    ...worst,
    name,
    global: false,
    instances: sumOf(parts, (app) => app.instances),
    running: sumOf(parts, (app) => app.running),
    completed: sumOf(parts, (app) => app.completed),
    failures: sumOf(parts, (app) => app.failures),
    states: worst.states && (Object.fromEntries(states) as Record<string, number>),
    of: { kind, parts, worst },
  };
}

// Apps whose key is '' stay as they are.
function folded(apps: Listed[], keyOf: (app: Listed) => string, fold: (key: string, parts: App[]) => Listed): Listed[] {
  const parts = new Map<string, App[]>();
  for (const app of apps.filter(keyOf)) {
    parts.set(keyOf(app), [...(parts.get(keyOf(app)) ?? []), app]);
  }
  return [...apps.filter((app) => !keyOf(app)), ...[...parts].map(([key, some]) => fold(key, some))];
}

// The ensemble's own state is preferred, but it is polled: "Healthy" may be older than a member's failure.
export function withEnsembles(apps: App[], known: Ensemble[]): Listed[] {
  return folded(
    apps,
    (app) => app.ensemble ?? '',
    (name, parts) => {
      const worst = worstOf(parts);
      const own = known.find((one) => one.name === name && one.state !== 'Healthy');
      if (!own) {
        return together('ensemble', name, parts, worst);
      }
      const status = { state: own.state, reason: '' };
      const level = severityOf(status) === 0 || worst.why?.level === 'bad' ? 'bad' : 'waits';
      const why: Why = { kind: '', level, text: own.message, next: '', next_at_ms: 0, links: [] };
      const running = sumOf(parts, (app) => app.running);
      return together('ensemble', name, parts, { ...worst, name, running, status, why, last_words: null });
    },
  );
}

// The group of its project: two projects may have one name. '' if it is no service of one.
export const projectOf = (app: App): string =>
  app.project && !app.ensemble ? app.name.slice(0, Math.max(0, app.name.lastIndexOf('/'))) : '';

export const withProjects = (apps: Listed[]): Listed[] =>
  folded(apps, projectOf, (group, parts) => together('project', group, parts, worstOf(parts)));
