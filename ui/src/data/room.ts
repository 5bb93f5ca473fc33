// How many more instances the agents have room for, counted as `synod plan` does.
import { plural } from '../words';
import { Agent, Task } from './shapes';
import { appOf } from './store';

// What one instance takes.
export interface Each {
  cpus: number;
  mem: number;
  disk?: number;
  ports?: number;
  // Ports of its agent that it has to have: each agent has one of them.
  fixed_ports?: number[];
}

type Range = [number, number];

// "[31000-31999, 33000-33000]", both ends included.
const rangesOf = (text: string): Range[] =>
  [...text.matchAll(/(\d+)(?:-(\d+))?/g)].map(([, first, last]) => [Number(first), Number(last ?? first)]);

const portsIn = (ranges: Range[]) => ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);
const holds = (ranges: Range[], port: number) => ranges.some(([first, last]) => first <= port && port <= last);

function countOn(agent: Agent, each: Each): number {
  const [total, taken] = [rangesOf(agent.total.ports ?? ''), rangesOf(agent.allocated.ports ?? '')];
  const free = (name: 'cpus' | 'mem' | 'disk') => (agent.total[name] ?? 0) - (agent.allocated[name] ?? 0);
  const counts = (['cpus', 'mem', 'disk'] as const)
    .filter((name) => (each[name] ?? 0) > 0)
    .map((name) => Math.floor(free(name) / (each[name] ?? 1) + 1e-6));
  if (each.ports) {
    counts.push(Math.floor((portsIn(total) - portsIn(taken)) / each.ports));
  }
  for (const port of each.fixed_ports ?? []) {
    counts.push(holds(total, port) && !holds(taken, port) ? 1 : 0);
  }
  return Math.max(0, Math.min(...counts));
}

export interface Rooms {
  count: number;
  agents: string[];
}

export function roomsFor(each: Each, agents: Iterable<Agent>): Rooms {
  const rooms: Rooms = { count: 0, agents: [] };
  for (const agent of [...agents].filter((one) => one.state === 'active')) {
    const count = countOn(agent, each);
    if (Number.isFinite(count) && count > 0) {
      rooms.count += count;
      rooms.agents.push(agent.name);
    }
  }
  rooms.agents.sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  return rooms;
}

const named_max = 4;

// Of so many more instances; "" if none is to be started.
export function roomSaid(more: number, rooms: Rooms): string {
  if (more <= 0) {
    return '';
  }
  if (rooms.count === 0) {
    return 'No agent has capacity for one now: it would be pending.';
  }
  if (rooms.count < more) {
    return `Capacity for only ${rooms.count.toLocaleString('en')} more: ${(more - rooms.count).toLocaleString('en')} would be pending.`;
  }
  const others = rooms.agents.length - named_max;
  const names = rooms.agents.slice(0, others > 0 ? named_max : undefined);
  const said = others > 0 ? [...names, `${others} more`] : names;
  const last = said.pop();
  return `There is capacity on ${said.length > 0 ? `${said.join(', ')} and ${last}` : last}.`;
}

// What comes of tasks whose agent is drained: those of one app look for the same room elsewhere.
export function leavingSaid(tasks: Task[], others: Agent[]): string[] {
  if (tasks.length === 0) {
    return [];
  }
  const kinds = new Map<string, Task[]>();
  for (const task of tasks) {
    const kind = appOf(task.name) || task.name;
    kinds.set(kind, [...(kinds.get(kind) ?? []), task]);
  }
  const moves = `${plural(tasks.length, 'task')} ${tasks.length === 1 ? 'moves' : 'move'}, each once its replacement is ready.`;
  const stranded = [...kinds].flatMap(([kind, alike]) => {
    const { cpus, mem, ports } = alike[0];
    const { count } = roomsFor({ cpus, mem, ports: ports.length }, others);
    return count >= alike.length ? [] : [`No other agent has capacity for ${alike.length - count} of ${kind} now: it stays until there is.`];
  });
  return [moves, ...stranded];
}
