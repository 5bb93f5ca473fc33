// What would come of a definition, before anything is done: what differs, what follows, and what the button says.
import { act, inWords, Refused } from './data/ask';
import { Definition } from './data/draft';
import { isCompleted } from './data/kinds';
import { Each, Rooms, roomSaid, roomsFor } from './data/room';
import { Agent, Version, WholeApp } from './data/shapes';
import { plural } from './words';

export interface Planned {
  action: 'create' | 'replace' | 'scale' | 'update' | 'none';
  fields: { path: string; before: unknown; after: unknown }[];
  instances: { before: number; after: number };
  replaced: number;
  ends_first: boolean;
  // It ends first for another reason than a volume.
  stops_first?: boolean;
  // The old instances have the ports that the new ones demand.
  holds_ports?: boolean;
  constraints?: number;
  // An earlier change of it is still under way.
  changing?: boolean;
  each: Each;
}

export interface Outcome {
  differs: { field: string; before: string; after: string }[];
  follows: string[];
  // Why it cannot be done; "": it can.
  refused: string;
  // What the button says; "": nothing would change.
  go: string;
}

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

function roomOf(plan: Planned, rooms: Rooms): string {
  const more = Math.max(0, plan.instances.after - plan.instances.before);
  const hasPorts = plan.holds_ports && (plan.each.fixed_ports ?? []).length > 0;
  if (more === 0 && (plan.replaced === 0 || plan.ends_first || hasPorts)) {
    return '';
  }
  if (more === 0 && rooms.count === 0) {
    return 'No agent has capacity for another instance now: the old ones keep serving until one has.';
  }
  const chosen = plan.constraints && rooms.count >= more ? ' Its constraints may exclude some of them.' : '';
  return roomSaid(Math.max(more, 1), rooms) + chosen;
}

const numberIn = (draft: Definition, name: string, otherwise: number) =>
  typeof draft[name] === 'number' ? draft[name] : otherwise;

// Also of a draft that the scheduler refuses it is known whether there is room for so many.
function roomOfRefused(draft: Definition, app: WholeApp | undefined, agents: Agent[]): string[] {
  const each = {
    cpus: numberIn(draft, 'cpus', 0.1),
    mem: numberIn(draft, 'mem', 128),
    disk: numberIn(draft, 'disk', 0),
    ports: Array.isArray(draft.portDefinitions) ? draft.portDefinitions.length : 0,
  };
  const more = numberIn(draft, 'instances', 1) - (app?.instances ?? 0);
  const rooms = roomsFor(each, agents);
  return more > rooms.count ? [roomSaid(more, rooms)] : [];
}

// `name`: "" for a new app, whose definition has its own.
export async function outcomeOf(
  name: string,
  draft: Definition,
  app: WholeApp | undefined,
  agents: Agent[],
): Promise<Outcome> {
  const none = { differs: [], follows: [], refused: '', go: '' };
  if (!name && (!draft.id || !(draft.cmd || draft.args || draft.container))) {
    return { ...none, follows: ['Enter a name, and a command or an image.'] };
  }
  try {
    const wanted = name ? { ...draft, id: `/${name}` } : draft;
    const answer = await act('POST', `/synod/v1/plan${whole}`, [wanted]);
    const plan = (JSON.parse(answer) as { apps: Planned[] }).apps[0];
    if (!name && plan.action !== 'create') {
      return { ...none, refused: 'An app with this name already exists.' };
    }
    const room = roomOf(plan, roomsFor(plan.each, agents));
    const again = plan.fields.map((field) => againSaid(field, app?.versions ?? []));
    return {
      differs: plan.fields.map(({ path, before, after }) => ({
        field: fieldSaid(path),
        before: plan.action === 'create' ? '' : said(before),
        after: said(after),
      })),
      follows: [...followsOf(plan, app && isCompleted(app)), room, ...again].filter(Boolean),
      refused: '',
      go: goSaid(plan),
    };
  } catch (error) {
    const follows = error instanceof Refused && error.status === 422 ? roomOfRefused(draft, app, agents) : [];
    return { ...none, follows, refused: inWords(error) };
  }
}
