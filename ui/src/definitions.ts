// Apps and jobs as their schedulers take them: new ones, and changes of what is there.
import { appPath, change, changeWithWayBack } from './actions';
import { act, ask } from './data/ask';
import { Definition, differences, isObject, rebased } from './data/draft';
import { Job } from './data/shapes';
import { Done, Question } from './parts/page';
import { whole } from './plan';
import { goOn, to } from './route';

// What the scheduler adds when it is asked for a definition, and what it would take for itself if nothing were said.
const told = new Set([
  'version',
  'versionInfo',
  'tasks',
  'tasksStaged',
  'tasksRunning',
  'tasksHealthy',
  'tasksUnhealthy',
  'deployments',
  'lastTaskFailure',
  'taskStats',
  'readinessCheckResults',
  'uris',
  'ports',
  'ipAddress',
]);
const usual: Definition = {
  disk: 0,
  gpus: 0,
  executor: '',
  requirePorts: false,
  backoffSeconds: 1,
  backoffFactor: 1.15,
  maxLaunchDelaySeconds: 300,
  taskKillGracePeriodSeconds: 3,
  killSelection: 'YOUNGEST_FIRST',
  networks: [{ mode: 'host' }],
  unreachableStrategy: { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 },
  upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 1 },
};

// What somebody chose. It is sent back as the whole app, so whatever is left out here must be what the API takes
// for it: Marathon's values, which are not those of `synod run`, and one port.
export function definitionOf(app: Definition): Definition {
  const says = (name: string, value: unknown) =>
    name === 'portDefinitions' ||
    (value !== null && !['[]', '{}', JSON.stringify(usual[name])].includes(JSON.stringify(value)));
  // The scheduler counts the instances of a global app, and rejects a number.
  const isTold = (name: string) => told.has(name) || (name === 'instances' && app.mode === 'global');
  return Object.fromEntries(Object.entries(app).filter(([name, value]) => !isTold(name) && says(name, value)));
}

// How other programs call the app: "web.shop.synod:80"; '' where it has no port.
export function calledAt(name: string, definition: Definition | null): string {
  type Port = { port?: number; servicePort?: number };
  const container = definition?.container as { portMappings?: Port[] } | undefined;
  const ports = container?.portMappings ?? (definition?.portDefinitions as Port[] | undefined) ?? [];
  const host = `${name.split('/').filter(Boolean).reverse().join('.')}.synod`;
  return ports.map((port) => `${host}:${port.servicePort ?? port.port}`).join(', ');
}

export function parsed(text: string): Definition {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new Error(`Invalid JSON: ${(error as Error).message}`, { cause: error });
  }
  if (!isObject(value) || Array.isArray(value)) {
    throw new Error('A definition must be an object.');
  }
  return value as Definition;
}

const typed = (value: string) => [{ name: 'definition', label: 'Definition', kind: 'area' as const, value }];

export const send = (name: string, definition: Definition): Promise<Done> =>
  changeWithWayBack('PUT', name, `${appPath(name)}${whole}&force=true`, definition, `Updating ${name}`);

export function start(definition: Definition): Promise<Done> {
  const name = String(definition.id ?? '').replace(/^\//, '');
  return change('POST', '/v2/apps', definition, () => {
    goOn(to.new, to.app(name));
    return { text: `Created ${name}` };
  });
}

// What a new app begins with.
export const example: Definition = { id: '', instances: 1, cpus: 0.1, mem: 64, portDefinitions: [] };

const jobExample = `{
  "id": "cleanup",
  "run": {"cmd": "find /tmp/cache -mtime +7 -delete", "cpus": 0.1, "mem": 32, "disk": 0},
  "schedules": [{"id": "nightly", "cron": "0 3 * * *", "timezone": "UTC"}]
}`;

export async function changingJob(job: Job): Promise<Question> {
  const id = job.job.id;
  const read = () => ask<Definition>(`/v1/jobs/${encodeURIComponent(id)}?embed=schedules`);
  const base = await read();
  const edited = (text: string) => {
    const definition = parsed(text);
    if ((definition.id ?? id) !== id) {
      throw new Error('id cannot be changed: create a new job instead.');
    }
    return definition;
  };
  return {
    title: `Edit ${id}`,
    text: 'Applies from the next run. Omitted fields are reset to their defaults.',
    go: `Edit ${id}`,
    fields: typed(JSON.stringify(base, null, 2)),
    preview: async ({ definition }) => ({
      differs: differences(base, edited(definition)),
      follows: [job.runs.length > 0 ? 'The current run is not affected.' : 'Applies from the next run.'],
    }),
    run: async ({ definition }) => {
      await act('PUT', `/v0/scheduled-jobs/${encodeURIComponent(id)}`, rebased(base, edited(definition), await read()));
      return { text: `Updated ${id}` };
    },
  };
}

export function creatingJob(): Question {
  return {
    title: 'New job',
    text: 'A job definition in JSON: a command, its resources and a schedule.',
    go: 'Create job',
    fields: typed(jobExample),
    run: async ({ definition }) => {
      const job = parsed(definition);
      // A job with its schedules in one document is what the older path takes.
      await act('POST', job.schedules ? '/v0/scheduled-jobs' : '/v1/jobs', job);
      location.hash = to.job(String(job.id));
      return { text: `Created ${String(job.id)}` };
    },
  };
}
