// What needs me? Apps by need, then room and what happened lately.
import { Fragment, h } from 'preact';
import { useState } from 'preact/hooks';
import { expectedOf, isCompleted, memoryLimitOf, memorySaid } from '../data/kinds';
import { Listed, need, sumOf, withEnsembles, withProjects } from '../data/listed';
import { Agent, App, Framework, Job, Task } from '../data/shapes';
import { appOf, lives, Store } from '../data/store';
import { trialWord } from '../data/trial';
import { Bar, Because, countsOf, Hand, Instances, Name, Share, Way } from '../parts/marks';
import { Conditions } from '../parts/conditions';
import { Lately } from '../parts/lately';
import { Operations } from '../parts/operations';
import { Ranked } from '../parts/order';
import { LastWords, withoutLastLine } from '../parts/runs';
import { State } from '../parts/status';
import { Column, plain, Table } from '../parts/table';
import { to } from '../route';
import { amount, capital, fully, inLetters, mebibytes, partOf, plural, since } from '../words';
import { useEnsembles } from './ensembles';
import { OfFolder } from './folder';

// Its last run did.
export const hasFailed = (job: Job) => job.failures > 0 && !job.last_succeeded;

type Used = Map<string, [number, number]>;

export const groups = ['Degraded or failed', 'Progressing or pending', 'Healthy or stopped'];

export function servicesId(store: Store): string {
  const told = store.rows.scheduler.get('state')?.framework_id;
  return told || ([...store.rows.frameworks.values()].find((f) => f.name === 'synod-services')?.id ?? '');
}

// "3, after 13 failures", "2 of 3", "3, on trial"
export function running(app: App): string {
  if (app.instances === 0 && app.running === 0) {
    return app.global ? 'no matching node' : 'stopped';
  }
  if (isCompleted(app)) {
    return 'completed';
  }
  const expected = expectedOf(app);
  // What is tried out runs beside all that is wanted.
  const trial = trialWord(app);
  const extra = trial ? 0 : app.running - expected;
  const run =
    app.running < expected ? `${app.running} of ${expected}` : `${expected}${extra > 0 ? `, ${extra} extra` : ''}`;
  const completed = app.completed ? `, ${app.completed} completed` : '';
  const failed = app.failures ? `, after ${plural(app.failures, 'failure')}` : '';
  return `${run}${completed}${failed}${trial && `, ${trial}`}`;
}

// Their last words stand below their reasons; others have one line.
const open_words_max = 3;

// What the tasks of each app use together.
export function usedByApp(
  tasks: Iterable<[string, Task]>,
  used: ReadonlyMap<string, [number, number]>,
  services: string,
): Used {
  const sums: Used = new Map();
  for (const [key, task] of tasks) {
    const app = task.framework_id === services ? appOf(task.name) : '';
    const one = used.get(key);
    if (app && one) {
      const sum = sums.get(app) ?? [0, 0];
      sums.set(app, [sum[0] + one[0], sum[1] + one[1]]);
    }
  }
  return sums;
}

export function sentence(apps: App[]): string {
  const [bad, changing] = [0, 1].map((group) => apps.filter((app) => need(app) === group).length);
  const stopped = apps.filter((app) => app.status?.state === 'Stopped').length;
  if (bad + changing === 0 && stopped > 0) {
    return stopped === apps.length ? 'All apps are stopped' : 'All running apps are healthy';
  }
  if (bad + changing === 0) {
    return apps.length === 1 ? 'The app is healthy' : `All ${inLetters(apps.length)} apps are healthy`;
  }
  const are = (count: number) => (count === 1 ? 'is' : 'are');
  const appsAre = (count: number) => `${inLetters(count)} ${count === 1 ? 'app' : 'apps'} ${are(count)}`;
  const said = [
    bad > 0 ? `${appsAre(bad)} unhealthy` : '',
    changing > 0 ? `${bad > 0 ? `${inLetters(changing)} ${are(changing)}` : appsAre(changing)} progressing` : '',
  ].filter(Boolean);
  return capital(said.join(', '));
}

// The first part of an app's path; "/" for those without.
export const folderOf = (name: string): string => (name.includes('/') ? name.slice(0, name.indexOf('/')) : '/');

export interface Folder {
  name: string;
  apps: App[];
  // "1 fails, 2 change", "as wanted"
  said: string;
  worst: 0 | 1 | 2;
}

// Those in need first, then by name.
export function foldersOf(apps: App[]): Folder[] {
  const by = new Map<string, App[]>();
  for (const app of apps) {
    const name = folderOf(app.name);
    by.set(name, [...(by.get(name) ?? []), app]);
  }
  const folders = [...by].map(([name, inside]): Folder => {
    const needs = inside.map(need);
    const bad = needs.filter((one) => one === 0).length;
    const changing = needs.filter((one) => one === 1).length;
    const stopped = inside.filter((app) => app.instances === 0 && need(app) === 2).length;
    const said = [
      bad && `${bad} unhealthy`,
      changing && `${changing} progressing`,
      stopped && `${stopped} stopped`,
    ].filter(Boolean);
    return { name, apps: inside, said: said.join(', ') || 'healthy', worst: bad ? 0 : changing ? 1 : 2 };
  });
  return folders.sort((a, b) => a.worst - b.worst || a.name.localeCompare(b.name));
}

const folders_max = 6;

function Folders({ apps, chosen }: { apps: App[]; chosen: string }) {
  const [whole, setWhole] = useState(false);
  const folders = foldersOf(apps);
  if (folders.length < 2) {
    return null;
  }
  const seen = folders.filter((folder, at) => whole || at < folders_max || folder.name === chosen);
  const [bad, changing] = [0, 1].map((group) => apps.filter((app) => need(app) === group).length);
  const allSaid: [string, number] = bad
    ? [`${bad} unhealthy`, 0]
    : changing
      ? [`${changing} progressing`, 1]
      : ['healthy', 2];
  const entry = (name: string, label: string, count: number, said: string, worst: number) => (
    <a href={to.folder(name)} aria-current={name === chosen ? 'page' : undefined}>
      <b>{label}</b> {count}
      <small class={['trouble', 'warn', ''][worst]}>{said}</small>
    </a>
  );
  return (
    <nav class="folders" aria-label="Namespaces">
      {entry('', 'All', apps.length, ...allSaid)}
      {seen.map((one) => entry(one.name, one.name === '/' ? 'no namespace' : one.name, one.apps.length, one.said, one.worst))}
      {seen.length < folders.length && (
        <button type="button" class="link" onClick={() => setWhole(true)}>
          {folders.length - seen.length} more
        </button>
      )}
    </nav>
  );
}

// The heading speaks of apps alone.
function Besides({ store }: { store: Store }) {
  const others = store.facts.health?.conditions?.filter((one) => one.kind !== 'app' && one.severity !== 'info') ?? [];
  return others.length === 0 ? null : (
    <Fragment>
      {' '}
      Also:{' '}
      <a class="link" href={to.objects('condition')}>
        {others[0].cause}
        {others.length > 1 && `, and ${plural(others.length - 1, 'more condition')}`}
      </a>
      .
    </Fragment>
  );
}

export function isTroubled(agent: Agent): boolean {
  return agent.why ? agent.why.level === 'bad' : agent.state !== 'active' && agent.state !== 'draining';
}

export function wordOf(agent: Agent): string {
  const words: Record<string, string> = {
    active: 'is ready',
    unreachable: 'is unreachable',
    disconnected: 'is disconnected',
    recovering: 'is recovering',
    draining: 'is draining',
    deactivated: 'is cordoned',
  };
  return words[agent.state] ?? agent.state;
}

function NameOf({ app }: { app: Listed }) {
  if (!app.of) {
    return <Name href={app.changing && app.deployment ? to.deployment(app.name) : to.app(app.name)}>{app.name}</Name>;
  }
  const { kind, parts } = app.of;
  const stopped = parts.filter((part) => part.instances === 0).length;
  return (
    <Fragment>
      <Name href={to[kind](app.name)}>{app.name}</Name>
      <small>
        {kind === 'project' ? `Compose project, ${plural(parts.length, 'service')}` : 'ensemble'}
        {stopped > 0 && `, ${stopped} stopped`}
      </small>
    </Fragment>
  );
}

export function Apps({ store, apps }: { store: Store; apps: Listed[] }) {
  const now = store.now();
  const used = usedByApp(store.rows.tasks, store.rows.used, servicesId(store));
  const total = (app: Listed, value: (part: App) => number | undefined) => sumOf(app.of?.parts ?? [app], value);
  const of = (app: Listed) => [0, 1].map((at) => total(app, (part) => used.get(part.name)?.[at]));
  // A rolling update runs more instances than desired.
  const allocated = (app: App) => Math.max(expectedOf(app), app.running);
  const limit = (app: App) => allocated(app) && allocated(app) * memoryLimitOf(app);
  const columns: Column<Listed>[] = [
    { head: 'App', value: (app) => app.name },
    { head: 'Status', value: (app) => app.status?.state ?? '', width: '104px', hide: true },
    { head: 'Instances', value: (app) => app.instances, width: '210px' },
    { head: 'Version', value: (app) => app.version, width: '72px', hide: true },
    { head: 'CPUs', value: (app) => of(app)[0], width: '104px', hide: true },
    { head: 'Memory', value: (app) => of(app)[1], width: '136px', hide: true },
    { head: 'Since', value: (app) => app.since_at_ms ?? 0, width: '72px', hide: true, num: true },
  ];
  const rows: Ranked<Listed>[] = apps.map((row) => ({
    key: `${row.of?.kind ?? ''} ${row.name}`,
    group: need(row),
    name: row.name,
    row,
  }));
  const open = new Set(
    rows
      .filter((one) => one.group === 0 && (one.row.last_words?.last_lines.length ?? 0) > 0)
      .sort((a, b) => a.name.localeCompare(b.name))
      .slice(0, open_words_max)
      .map((one) => one.name),
  );
  const because = (app: Listed) => {
    if (!app.why) {
      return null;
    }
    const words = open.has(app.name) ? app.last_words : null;
    const name = app.of?.worst.name ?? app.name;
    const text = words ? withoutLastLine(app.why.text, words.last_lines) : app.why.text;
    const links = [{ kind: 'app', id: name, name }, ...(app.why.links ?? [])];
    const why = name === app.name ? { ...app.why, text } : { ...app.why, text: `${name}: ${text}`, links };
    return (
      <Fragment>
        <Because why={why} now={now} />
        {words && <LastWords app={name} words={words} framework={servicesId(store)} />}
      </Fragment>
    );
  };
  return (
    <Table
      label="Apps"
      columns={columns}
      rows={rows}
      groups={groups}
      stamp={(app) =>
        `${since(app.since_at_ms, now)} ${of(app)
          .map((n) => n.toFixed(2))
          .join()} ${app.why?.next_at_ms ? now : ''} ${open.has(app.name)}`
      }
      cells={(app) => [
        <NameOf app={app} />,
        <State status={app.status} />,
        <Instances counts={countsOf(app)} text={running(app)} />,
        app.of ? '-' : <span title={fully(app.configured_at_ms ?? 0)}>v{app.version}</span>,
        // A member runs beside its task, so the task's usage says nothing.
        app.ensemble ? '-' : `${amount(of(app)[0])} of ${amount(total(app, (part) => part.cpus * allocated(part)))}`,
        app.ensemble ? '-' : memorySaid(of(app)[1], total(app, limit)),
        since(app.since_at_ms, now),
      ]}
      because={because}
    />
  );
}

function Others({ frameworks, now }: { frameworks: Framework[]; now: number }) {
  const columns: Column<Framework>[] = [
    { head: 'Other frameworks', value: (f) => f.name },
    { head: 'Tasks', value: (f) => f.tasks, width: '80px', num: true },
    { head: 'Share', value: (f) => f.share_percent, width: '220px', hide: true },
    { head: 'Waits for', width: '30%', hide: true },
  ];
  return (
    <Table
      label="Other frameworks"
      columns={columns}
      rows={plain(frameworks, (f) => f.id)}
      stamp={() => ''}
      cells={(f) => [
        <Name href={to.agents}>{f.name}</Name>,
        f.tasks,
        <Fragment>
          <Share share={f.share_percent} fair={f.fair_share_percent} />
          {Math.round(f.share_percent)} %
        </Fragment>,
        f.waits || <span class="soft">nothing</span>,
      ]}
      because={(f) => (f.why ? <Because why={f.why} now={now} /> : null)}
    />
  );
}

export function Room({ agents }: { agents: Agent[] }) {
  const sum = (value: (agent: Agent) => number) => agents.reduce((all, agent) => all + value(agent), 0);
  const [cpus, mem] = (['cpus', 'mem'] as const).map((name) => ({
    total: sum((a) => a.total[name]),
    promised: sum((a) => a.allocated[name]),
    used: sum((a) => a.used[name]),
  }));
  return (
    <section>
      <h2>
        Capacity <small>allocated above, used below</small>
      </h2>
      <dl>
        <dt>CPUs</dt>
        <dd>
          <Bar {...cpus} /> {amount(cpus.promised)} of {amount(cpus.total)}
        </dd>
        <dt>Memory</dt>
        <dd>
          <Bar {...mem} /> {partOf(mem.promised, mem.total)}
        </dd>
      </dl>
    </section>
  );
}

const NewApp = () => <Way label="New app" right="change_apps" text="A command, or an image" href={to.new} />;

const ToVolumes = () => (
  <a class="button" href={to.volumes}>
    Volumes
  </a>
);

function Nothing({ store, agents }: { store: Store; agents: Agent[] }) {
  const sum = (name: 'cpus' | 'mem') => agents.reduce((all, agent) => all + agent.total[name], 0);
  return (
    <Fragment>
      <h1>No apps yet</h1>
      <p class="soft">
        {plural(agents.length, 'agent')}: {amount(sum('cpus'))} CPUs, {mebibytes(sum('mem'))}.
        <Besides store={store} /> Run this, or press New app:
      </p>
      <p>
        <code>synod run --name web --instances 2 --ports 1 -- 'exec python3 -m http.server $PORT0'</code>
      </p>
      <div class="acts">
        <NewApp />
        <ToVolumes />
      </div>
    </Fragment>
  );
}

export function Overview({ store, folder }: { store: Store; folder: string }) {
  const all = [...store.rows.apps.values()];
  const members = all.filter((app) => app.ensemble).map((app) => app.status?.state);
  const apps = withEnsembles(all, useEnsembles(members.join() || null).value?.ensembles ?? []);
  const agents = [...store.rows.agents.values()];
  const services = servicesId(store);
  const others = [...store.rows.frameworks.values()].filter(
    (f) => f.id !== services && (f.tasks > 0 || f.state === 'active'),
  );
  const trouble = store.rows.scheduler.get('state')?.trouble;
  const tasks = [...store.rows.tasks.values()].filter(lives).length;
  const instances = apps.reduce((sum, app) => sum + expectedOf(app), 0);
  const running = apps.reduce((sum, app) => sum + Math.min(app.running, expectedOf(app)), 0);
  const completed = sumOf(apps, (app) => app.completed);
  if (apps.length === 0 && tasks === 0 && others.length === 0 && !trouble) {
    return <Nothing store={store} agents={agents} />;
  }
  const inside = apps.filter((app) => !folder || folderOf(app.name) === folder);
  // Who sees one folder alone has none to pick.
  const first = folderOf(apps[0]?.name ?? '');
  const shown = folder || (apps.every((app) => folderOf(app.name) === first) ? first : '');
  return (
    <Fragment>
      <div class="title">
        <div>
          <h1>{apps.length ? sentence(apps) : 'No apps'}</h1>
          {trouble && (
            <p class="why bad">
              <b>because</b> {trouble}
            </p>
          )}
          <div class="soft">
            {running} of {instances} instances running{completed > 0 && `, ${completed} completed`}.
            <Besides store={store} />
          </div>
        </div>
        <div class="acts">
          <ToVolumes />
          <NewApp />
        </div>
      </div>
      <div class="cols">
        <div class="stack">
          {apps.length > 0 && <Folders apps={apps} chosen={folder} />}
          {apps.length > 0 && <Apps store={store} apps={withProjects(inside)} />}
          {others.length > 0 && <Others frameworks={others} now={store.now()} />}
        </div>
        <div>
          {shown && shown !== '/' && <OfFolder key={shown} store={store} folder={shown} />}
          {store.facts.health?.conditions && <Conditions all={store.facts.health.conditions} />}
          <Operations />
          <Room agents={agents} />
          <Lately events={store.events()} now={store.now()} />
          <Hand>synod ps</Hand>
        </div>
      </div>
    </Fragment>
  );
}
