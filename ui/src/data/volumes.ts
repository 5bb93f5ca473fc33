// The volumes of apps and of agents, put together as `synod volume ls` does (src/cli/data/volume.cc).
import { ask } from './ask';
import { Agent } from './shapes';

export interface Parameter {
  key: string;
  value: string;
}

// A row of the app scheduler's /synod/v1/volumes.
export interface StatefulApp {
  app: string;
  persistent: { path: string }[];
  parameters: Parameter[] | null;
  homes: { instance: number; agent_id: string; agent: string; reservation: string; has_task: boolean }[];
}

// A directory on an agent. `reservation` tells a persistent volume from one that was set aside for it.
export interface Stored {
  volume: string;
  size_bytes: number;
  reservation?: string;
}

export interface Volume {
  name: string;
  type: 'named' | 'persistent';
  // '' and 0 if no instance has it.
  app: string;
  instance: number;
  agent_id: string;
  agent: string;
  state: string;
  size_bytes?: number;
}

// [source, target] of Docker's parameters `volume` and `mount`. An anonymous volume has the source ''.
export function mountsOf(parameters: Parameter[] | null | undefined): [string, string][] {
  return (parameters ?? []).flatMap(({ key, value }): [string, string][] => {
    if (key === 'volume') {
      const [source, target] = value.split(':');
      return [target ? [source, target] : ['', source]];
    }
    const option = (names: string) => new RegExp(`(?:^|,)(?:${names})=([^,]*)`).exec(value)?.[1] ?? '';
    return key === 'mount' && option('type') !== 'tmpfs' ? [[option('source|src'), option('target|dst|destination')]] : [];
  });
}

export const isReachable = (agent: Agent | undefined): boolean =>
  ['active', 'draining', 'deactivated'].includes(agent?.state ?? '');

// A persistent volume is the directory INSTANCE.LAUNCH.PATH.
function isDirectoryOf(directory: string, app: string, instance: number, path: string): boolean {
  const before = `persistent/synod/${app.replaceAll('/', '_')}.${instance}.`;
  return directory.startsWith(before) && directory.slice(before.length).replace(/^[^.]+\./, '') === path;
}

// `stored`: by the id of each agent that has answered.
export function volumesOf(apps: StatefulApp[], agents: Map<string, Agent>, stored: Map<string, Stored[]>): Volume[] {
  const rows: Volume[] = [];
  const listed = new Set<Stored>();
  for (const { app, persistent, parameters, homes } of apps) {
    const named = new Set(mountsOf(parameters).map(([source]) => source).filter((source) => /^[^/]/.test(source)));
    // During an update an instance has two entries.
    const placed = homes.filter((home) => home.agent_id);
    for (const home of placed.filter((one) => one === placed.find((first) => first.instance === one.instance))) {
      const { instance, agent_id, agent } = home;
      const isUsed = homes.some((one) => one.instance === instance && one.has_task);
      const state = !isReachable(agents.get(agent_id)) ? 'unavailable' : isUsed ? 'in use' : 'idle';
      const add = (name: string, type: Volume['type'], matches: (directory: string) => boolean) => {
        const found = stored
          .get(agent_id)
          ?.find((one) => matches(one.volume) && (!one.reservation || one.reservation === home.reservation));
        if (found) {
          listed.add(found);
        }
        rows.push({ name, type, app, instance, agent_id, agent, state, size_bytes: found?.size_bytes });
      };
      persistent.forEach(({ path }) => add(path, 'persistent', (one) => isDirectoryOf(one, app, instance, path)));
      named.forEach((name) => add(name, 'named', (one) => one === `volumes/${name}`));
    }
  }
  const hadApp = (directory: string) =>
    apps.some(({ app, homes, persistent }) =>
      persistent.some(({ path }) => homes.some(({ instance }) => isDirectoryOf(directory, app, instance, path))),
    );
  for (const [agent_id, all] of stored) {
    for (const { volume, size_bytes } of all.filter((one) => !listed.has(one))) {
      rows.push({
        name: volume.slice(volume.lastIndexOf('/') + 1),
        type: volume.startsWith('volumes/') ? 'named' : 'persistent',
        app: '',
        instance: 0,
        agent_id,
        agent: agents.get(agent_id)?.name ?? agent_id,
        state: volume.includes('@set-aside-') || hadApp(volume) ? 'set aside' : 'no app',
        size_bytes,
      });
    }
  }
  return rows;
}

interface Reserved {
  disk?: { persistence?: { id: string } };
  reservations?: { labels?: { labels: Parameter[] } }[];
}

export async function storedOn(agent: string): Promise<Stored[]> {
  const id = encodeURIComponent(agent);
  const { volumes } = await ask<{ volumes: Stored[] }>(`/synod/v1/agents/${id}/synod/v1/volumes`);
  if (!volumes.some((one) => one.volume.startsWith('persistent/'))) {
    return volumes;
  }
  type Answer = { slaves: { reserved_resources_full?: { synod?: Reserved[] } }[] };
  const reserved = (await ask<Answer>(`/slaves?slave_id=${id}`)).slaves[0]?.reserved_resources_full?.synod ?? [];
  return volumes.map((one) => {
    const resource = reserved.find(({ disk }) => `persistent/synod/${disk?.persistence?.id}` === one.volume);
    const labels = resource?.reservations?.slice(-1)[0]?.labels?.labels;
    return { ...one, reservation: labels?.find(({ key }) => key === 'synod_instance')?.value };
  });
}
