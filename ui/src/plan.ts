// What would come of a definition, before anything is done: what differs, what follows, and what the button says.
import { act, inWords } from './data/ask';
import { Definition } from './data/draft';
import { isCompleted } from './data/kinds';
import { Version, WholeApp } from './data/shapes';
import { capital, plural, stop } from './words';

export interface Planned {
  action: 'create' | 'replace' | 'scale' | 'update' | 'none';
  fields: { path: string; before: unknown; after: unknown }[];
  instances: { before: number; after: number };
  replaced: number;
  ends_first: boolean;
  // It ends first for another reason than a volume.
  stops_first?: boolean;
  // An earlier change of it is still under way.
  changing?: boolean;
  // The server's dry run; absent if no instance would start.
  where?: { text: string };
}

export interface Outcome {
  differs: { field: string; before: string; after: string }[];
  follows: string[];
  // Why it cannot be done; "": it can.
  refused: string;
  // What the button says; "": nothing would change.
  go: string;
}

export interface Autoscale {
  min: number;
  max: number;
  cpuPercent?: number;
  memoryPercent?: number;
  requestsPerSecond?: number;
}

// '' if the count can last. A stopped app is not autoscaled.
export const beyondAutoscale = (auto: Autoscale | undefined, count: number): string =>
  auto && count > 0 && (count < auto.min || count > auto.max)
    ? `Its autoscaler keeps ${auto.min} to ${auto.max} instances, so ${count} would not last.`
    : '';

// What is taken out is gone: absent members get their defaults.
export const whole = '?partialUpdate=false';

const names: Record<string, string> = {
  cmd: 'Command',
  args: 'Command',
  instances: 'Instances',
  cpus: 'CPUs per instance',
  mem: 'Memory per instance',
  disk: 'Disk per instance',
  'container.docker.image': 'Image',
};
export const fieldSaid = (path: string): string => names[path] ?? path.replace(/^env\./, '');

const said = (value: unknown) =>
  value === null || value === undefined ? '' : typeof value === 'string' ? value : JSON.stringify(value);

function replacedSaid(plan: Planned): string {
  const replaced = `${plural(plan.replaced, 'instance')} replaced`;
  const cause = plan.stops_first ? '' : ', because they share a volume';
  return plan.ends_first
    ? `${replaced}: each old one stops before its replacement starts${cause}.`
    : `${replaced}: each new one must be ready before an old one stops.`;
}

// The scheduler's plan in sentences.
export function followsOf(plan: Planned, completed = false): string[] {
  const { before, after } = plan.instances;
  const more = after - before;
  const sentences = [
    plan.replaced > 0 && (completed ? 'It runs again with the new definition.' : replacedSaid(plan)),
    more > 0 && `${plural(more, 'instance')} started.`,
    more < 0 && `${plural(-more, 'instance')} stopped.`,
    !!plan.changing && plan.action !== 'none' && 'This replaces the deployment in progress.',
    plan.action === 'update' && 'Running instances are not restarted.',
    plan.action === 'none' && 'No changes.',
  ];
  return sentences.filter((one) => one !== false);
}

// "Change 3 instances, start 37"
export function goSaid(plan: Planned): string {
  const more = plan.instances.after - plan.instances.before;
  if (plan.action === 'none') {
    return '';
  }
  if (plan.replaced > 0) {
    return `Update ${plural(plan.replaced, 'instance')}${more > 0 ? `, start ${more}` : more < 0 ? `, stop ${-more}` : ''}`;
  }
  return more > 0 ? `Start ${plural(more, 'instance')}` : more < 0 ? `Stop ${plural(-more, 'instance')}` : 'Apply';
}

// What a field was before, if it becomes that again: "REGION is what it was in v13, which never failed."
export function againSaid(field: { path: string; after: unknown }, versions: Version[]): string {
  const after = said(field.after);
  const at = versions.findIndex((version) =>
    version.changes.some((change) => change.field === field.path && change.from === after && after !== ''),
  );
  const then = versions[at + 1];
  if (at < 0 || !then || field.path === 'instances') {
    return '';
  }
  const well = then.fared && then.fared.ran && then.fared.failures === 0 && then.fared.since_at_ms <= then.at_ms;
  return `${fieldSaid(field.path)} is the same as in v${then.number}${well ? ', which never failed' : ''}.`;
}

const placementSaid = (plan: Planned) => (plan.where ? stop(capital(plan.where.text)) : '');

async function planOf(wanted: object, query = ''): Promise<Planned> {
  return (JSON.parse(await act('POST', `/synod/v1/plan${query}`, [wanted])) as { apps: Planned[] }).apps[0];
}

export const scalePreview = async (name: string, instances: number): Promise<string> =>
  placementSaid(await planOf({ id: `/${name}`, instances }));

// `name`: "" for a new app, whose definition has its own.
export async function outcomeOf(name: string, draft: Definition, app: WholeApp | undefined): Promise<Outcome> {
  const none = { differs: [], follows: [], refused: '', go: '' };
  if (!name && (!draft.id || !(draft.cmd || draft.args || draft.container))) {
    return { ...none, follows: ['Enter a name, and a command or an image.'] };
  }
  if (name && String(draft.id ?? name).replace(/^\//, '') !== name) {
    return { ...none, refused: 'id cannot be changed: create a new app instead.' };
  }
  try {
    const wanted = name ? { ...draft, id: `/${name}` } : draft;
    const plan = await planOf(wanted, whole);
    if (!name && plan.action !== 'create') {
      return { ...none, refused: 'An app with this name already exists.' };
    }
    const beyond = beyondAutoscale(draft.autoscale as Autoscale | undefined, plan.instances.after);
    const again = plan.fields.map((field) => againSaid(field, app?.versions ?? []));
    return {
      differs: plan.fields.map(({ path, before, after }) => ({
        field: fieldSaid(path),
        before: plan.action === 'create' ? '' : said(before),
        after: said(after),
      })),
      follows: [...followsOf(plan, app && isCompleted(app)), beyond, placementSaid(plan), ...again].filter(Boolean),
      refused: '',
      go: goSaid(plan),
    };
  } catch (error) {
    return { ...none, refused: inWords(error) };
  }
}
