// One app: why, actions, wanted and running, instances, versions with what changed, its definition.
import { Fragment, h } from 'preact';
import { useState } from 'preact/hooks';
import { deleting, restart, scaling, setInstances, tryNow } from '../actions';
import { pathOf } from '../data/ask';
import { isCompleted, limitSaid, memoryLimitOf, memorySaid } from '../data/kinds';
import { projectOf } from '../data/listed';
import { placeOfApp } from '../data/rights';
import { App, Instance, WholeApp } from '../data/shapes';
import { Store } from '../data/store';
import { calledAt, definitionOf } from '../definitions';
import { ConditionsOf } from '../parts/conditions';
import { Lanes, Mark } from '../parts/lanes';
import { Act, Because, Crumb, Hand, Instances, Waiting, Way } from '../parts/marks';
import { Ranked } from '../parts/order';
import { LastChange, stoppedAt } from '../parts/last_change';
import { More } from '../parts/menu';
import { useAsked, whoSaid } from '../parts/page';
import { Plot } from '../parts/plot';
import { Protection } from '../parts/protection';
import { RoutesOf } from '../parts/routes';
import { Run, RunMarks, RunPanel, withoutLastLine } from '../parts/runs';
import { Scaling } from '../parts/scaling';
import { DeploymentOutcome, StatusLine } from '../parts/status';
import { Storage } from '../parts/storage';
import { Column, Table } from '../parts/table';
import { TrialPanel } from '../parts/trial';
import { Versions } from '../parts/versions';
import { Autoscale } from '../plan';
import { to } from '../route';
import { amount, capital, lastOf, mebibytes, plural, since } from '../words';
import { running, servicesId } from './overview';
import { marksOf } from './past';

const hour_ms = 3_600_000;
// More lines in one plot say nothing.
const compared_max = 24;

export function shapeOf(task: Instance): string {
  if (task.state) {
    return task.state !== 'healthy' ? task.state : task.recovers ? 'recovering' : task.old ? 'old' : 'healthy';
  }
  if (task.why?.level === 'bad' || (!task.why && task.healthy === false)) {
    return 'failed';
  }
  if (task.task_id === '') {
    return 'waiting';
  }
  if (task.phase === 'stopping') {
    return 'stopping';
  }
  return task.phase !== 'running' || task.why ? 'starting' : task.old ? 'old' : 'healthy';
}

// Those that ended, and the one that runs.
export function runsOf(task: Instance): Run[] {
  const past = task.runs ?? [];
  if (!task.task_id || !task.started_at_ms || past.some((run) => run.task_id === task.task_id)) {
    return past;
  }
  const { task_id, agent_id, agent, started_at_ms } = task;
  const number = Math.max(past[past.length - 1]?.number ?? 0, task.restarts) + 1;
  const now = { number, task_id, agent_id, agent, version: 0, started_at_ms, ended_at_ms: 0, failed: false };
  return [...past, { ...now, how: '', last_lines: [] }];
}

// During a change an old instance and the one that follows it have one name.
const keyOf = (task: Instance) => (task.old ? `${task.name} old` : task.name);

function InstancesOf({ app, store }: { app: WholeApp; store: Store }) {
  const now = store.now();
  const framework = servicesId(store);
  const [picked, setPicked] = useState({ name: '', number: 0 });
  // What failed and is not well yet shows its last failure by itself.
  const pickOf = (task: Instance) => {
    const failed = task.recovers || shapeOf(task) === 'failed' ? runsOf(task).filter((run) => run.failed) : [];
    return picked.name === keyOf(task) ? picked.number : picked.name ? 0 : (failed[failed.length - 1]?.number ?? 0);
  };
  const used = (task: Instance) => store.rows.used.get(`${framework}/${task.task_id}`);
  const columns: Column<Instance>[] = [
    { head: 'Instance', value: (t) => t.name },
    { head: 'Runs', width: '210px', hide: true },
    { head: 'Agent', value: (t) => t.agent, width: '90px', hide: true },
    { head: 'Port', value: (t) => t.ports[0] ?? 0, width: '76px', hide: true },
    { head: 'Memory', value: (t) => used(t)?.[1] ?? 0, width: '128px' },
    { head: 'Since', value: (t) => t.since_at_ms ?? -t.age_ms, width: '76px', hide: true, num: true },
  ];
  const rows: Ranked<Instance>[] = app.tasks.map((row) => ({
    key: keyOf(row),
    group: shapeOf(row) === 'failed' || row.recovers ? 0 : 1,
    name: row.name,
    row,
  }));
  const ageOf = (t: Instance) => (t.since_at_ms ? since(t.since_at_ms, now) : since(now - t.age_ms, now));
  return (
    <Table
      label={`Instances of ${app.name}`}
      columns={columns}
      rows={rows}
      stamp={(t) => `${ageOf(t)} ${used(t)?.join() ?? ''} ${t.next_try_at_ms || t.why?.next_at_ms ? now : ''} ${pickOf(t)}`}
      cells={(t) => [
        <span class="cut">
          <Instances counts={{ [shapeOf(t)]: 1 }} text="" />
          {t.task_id ? (
            <a class="name" href={to.task(framework, t.task_id)}>
              {lastOf(t.name)}
            </a>
          ) : (
            lastOf(t.name)
          )}
          {t.primary && <span class="soft"> primary</span>}
        </span>,
        <RunMarks
          name={lastOf(t.name)}
          runs={runsOf(t)}
          picked={pickOf(t)}
          pick={(number) => setPicked({ name: keyOf(t), number })}
          now={now}
        />,
        t.agent_id ? <a href={to.agent(t.agent_id)}>{t.agent}</a> : '-',
        t.ports.join(', ') || '-',
        used(t) ? memorySaid(used(t)![1], memoryLimitOf(app)) : '-',
        ageOf(t),
      ]}
      because={(t) => {
        const runs = runsOf(t);
        const run = runs.find((one) => one.number === pickOf(t));
        const text = withoutLastLine(t.why?.text ?? '', run?.last_lines ?? []);
        return t.why || run || t.probe ? (
          <Fragment>
            {t.probe && !text.includes(t.probe) && <p class="why bad">Health check failing: {t.probe}</p>}
            {t.why && !(run && t.recovers) && <Because why={{ ...t.why, text }} now={now} />}
            {run && (
              <RunPanel
                runs={runs}
                picked={run.number}
                pick={(number) => setPicked({ name: keyOf(t), number })}
                now={now}
                framework={framework}
              />
            )}
          </Fragment>
        ) : null;
      }}
    />
  );
}

function Wanted({ app, more }: { app: WholeApp; more: Record<string, unknown> | null }) {
  const container = more?.container as { docker?: { image?: string } } | undefined;
  const checks =
    (more?.healthChecks as { protocol?: string; path?: string; command?: { value?: string } }[] | undefined) ?? [];
  const constraints = (more?.constraints as string[][] | undefined) ?? [];
  const env = Object.entries((more?.env as Record<string, unknown> | undefined) ?? {});
  const command = app.command || app.argv.join(' ');
  return (
    <section>
      <h2>Specification</h2>
      <dl>
        {projectOf(app) && (
          <Fragment>
            <dt>Project</dt>
            <dd>
              <a class="link" href={to.project(projectOf(app))}>
                {app.project}
              </a>
            </dd>
          </Fragment>
        )}
        {container?.docker?.image && (
          <Fragment>
            <dt>Image</dt>
            <dd>{container.docker.image}</dd>
          </Fragment>
        )}
        {command && (
          <Fragment>
            <dt>Command</dt>
            <dd>
              <code>{command}</code>
            </dd>
          </Fragment>
        )}
        {app.global && (
          <Fragment>
            <dt>Mode</dt>
            <dd>global: one instance on each matching node</dd>
          </Fragment>
        )}
        <dt>Resources</dt>
        <dd>
          {amount(app.cpus)} CPUs, {mebibytes(app.mem)}
          {app.mem_limit && ` (${limitSaid(memoryLimitOf(app))})`}
          {app.ports > 0 && `, ${plural(app.ports, 'port')}`}
        </dd>
        {calledAt(app.name, more) && (
          <Fragment>
            <dt>Service address</dt>
            <dd>
              <a class="link mono" href={to.address(app.name)} title="Inbound and outbound traffic">
                {calledAt(app.name, more)}
              </a>
            </dd>
          </Fragment>
        )}
        <RoutesOf app={app.name} term="Route" />
        <Scaling definition={more} />
        {checks.length > 0 && (
          <Fragment>
            <dt>Health check</dt>
            <dd>{checks.map((c) => `${c.protocol ?? ''} ${c.path ?? c.command?.value ?? ''}`.trim()).join(', ')}</dd>
          </Fragment>
        )}
        {constraints.length > 0 && (
          <Fragment>
            <dt>Constraints</dt>
            <dd>{constraints.map((c) => c.join(' ')).join(', ')}</dd>
          </Fragment>
        )}
        {app.waits_for.length > 0 && (
          <Fragment>
            <dt>Depends on</dt>
            <dd>
              {app.waits_for.map((name) => (
                <a class="link" href={to.app(name)}>
                  {name}{' '}
                </a>
              ))}
            </dd>
          </Fragment>
        )}
        <Storage definition={more} />
        {app.protection && <Protection name={app.name} text={app.protection.text} />}
        {env.map(([name, value]) => (
          <Fragment>
            <dt class="mono">{name}</dt>
            <dd class="mono">{typeof value === 'string' ? value : 'a secret'}</dd>
          </Fragment>
        ))}
      </dl>
    </section>
  );
}

type ActionsOf = { app: WholeApp; users: string[]; autoscale?: Autoscale };

function Actions({ app, users, autoscale }: ActionsOf) {
  const before = stoppedAt(app);
  const tries = app.tasks.some((task) => (task.next_try_at_ms ?? 0) > 0) || app.why?.kind === 'fails';
  return (
    <div class="acts">
      {tries && (
        <Act
          label="Retry now"
          right="change_apps"
          at={placeOfApp(app.name)}
          text="Skips the restart backoff"
          now={() => tryNow(app.name)}
        />
      )}
      <Way
        label="Edit"
        right="change_apps"
        at={placeOfApp(app.name)}
        text="Edit its fields, its YAML or its JSON, with a preview of the effects"
        href={to.change(app.name)}
      />
      {!app.global && (
        <Act
          label="Scale"
          right="change_apps"
          at={placeOfApp(app.name)}
          text={`Change the number of instances (now ${app.instances})`}
          question={() => scaling(app, autoscale)}
        />
      )}
      {app.instances > 0 && (
        <Act
          label={isCompleted(app) ? 'Run again' : 'Restart'}
          right="change_apps"
          at={placeOfApp(app.name)}
          text="Replaces every instance, as an update does"
          now={() => restart(app)}
        />
      )}
      {/* One button, which so keeps the focus. */}
      {!app.global && (app.instances === 0 || !isCompleted(app)) && (
        <Act
          label={app.instances > 0 ? 'Stop' : `Start ${plural(before || 1, 'instance')}`}
          right="change_apps"
          at={placeOfApp(app.name)}
          text={
            app.instances > 0
              ? 'Stops all instances; keeps the definition and its versions'
              : before > 0
                ? 'As many as it had when it was stopped'
                : 'The number of instances before it was stopped is unknown'
          }
          now={() => setInstances(app.name, app.instances, app.instances > 0 ? 0 : before || 1)}
        />
      )}
      <More>
        <Act
          label="Delete"
          right="change_apps"
          at={placeOfApp(app.name)}
          text="Deletes the app and all its versions"
          question={() => deleting(app, app.versions?.length ?? 1, users)}
        />
      </More>
    </div>
  );
}

// "3 run, after 13 failures", "stopped by ann@desk"
function headingOf(app: WholeApp): string {
  const by = app.versions?.[0]?.by;
  const said = running(app);
  return said === 'stopped' ? `stopped${by ? ` by ${whoSaid(by)}` : ''}` : said.replace(/^(\d+( of \d+)?)/, '$1 running');
}

// What the picture of the last hour shows, in words.
function hourSaid(app: WholeApp, marks: Mark[]): string {
  const missing = marks.filter((mark) => mark.kind === 'miss').length;
  const gaps = missing === 0 ? 'never below the desired count' : `below the desired count ${missing === 1 ? 'once' : `${missing} times`}`;
  return `${app.running} of ${plural(app.instances, 'instance')} running, ${gaps}`;
}

const usersOf = (name: string, store: Store): string[] =>
  [...store.rows.apps.values()].filter((other) => other.waits_for.includes(name)).map((other) => other.name);

export function AppView({ store, name }: { store: Store; name: string }) {
  const now = store.now();
  const row: App | undefined = store.rows.apps.get(name);
  const asked = useAsked<{ apps: WholeApp[] }>(`/synod/v1/services?app=${encodeURIComponent(name)}`, row, 3000);
  const more = useAsked<{ app: Record<string, unknown> }>(
    `/v2/apps/${pathOf(name)}`,
    row?.configured_at_ms ?? row?.instances,
  );
  const app = asked.value?.apps.find((one) => one.name === name);
  if (!app) {
    const gone = asked.value ? `there is no app ${name}` : asked.trouble;
    return (
      <Fragment>
        <h1>{name}</h1>
        <Waiting what="the app" trouble={gone} />
        <Hand>{`synod explain ${name}`}</Hand>
      </Fragment>
    );
  }
  const from = now - hour_ms;
  const marks = marksOf(app, from, now);
  const unknown = marks.find((mark) => mark.kind === 'unknown');
  const framework = servicesId(store);
  // Of the same answer as the heading: the row may be of another moment.
  const why = app.why;
  return (
    <Fragment>
      <Crumb name={name} />
      <div class="title">
        <div>
          <h1>
            {lastOf(name)} <span class="soft">{headingOf(app)}</span>
          </h1>
          {app.status && <StatusLine status={app.status} now={now} />}
          {why && !(app.rollout?.canary && why.level === 'waits') && (
            <Because why={{ ...why, text: withoutLastLine(why.text, app.last_words?.last_lines ?? []) }} now={now}>
              {app.changing && (
                <a class="link" href={to.deployment(name)}>
                  Watch
                </a>
              )}
            </Because>
          )}
          <ConditionsOf kind="app" name={name} stamp={row?.status?.state} />
          <DeploymentOutcome app={app} />
          <LastChange app={app} now={now} />
        </div>
        <Actions app={app} users={usersOf(name, store)} autoscale={more.value?.app.autoscale as Autoscale} />
      </div>
      <TrialPanel app={app} now={now}>
        <a class="link" href={to.deployment(name)}>
          Watch
        </a>
      </TrialPanel>
      {/* An instance that has completed is not missing. */}
      <div class="seam app" hidden={app.completed !== undefined}>
        <div class="halves">
          <span class="half">
            <b>Desired</b> {app.instances}
          </span>
          <span class="half r">
            <b>Running</b> {app.running}
          </span>
        </div>
        <Lanes
          picture
          label={`The last hour: ${hourSaid(app, marks)}.${unknown ? ` ${capital(unknown.text)}.` : ''}`}
          from_ms={from}
          to_ms={now}
          marks={marks}
          tones={{ top: 'w', bottom: 'r' }}
        />
      </div>
      <div class="cols">
        <div class="stack">
          {app.tasks.length > 0 && <InstancesOf app={app} store={store} />}
          <Versions app={app} now={now} />
        </div>
        <div>
          {app.tasks.length <= compared_max && (
            <Plot
              title={app.tasks.length === 1 ? 'Memory' : 'Memory per instance'}
              said={limitSaid(memoryLimitOf(app))}
              limit={memoryLimitOf(app)}
              lines={app.tasks.map((task) => store.samples.get(`${framework}/${task.task_id}`) ?? [])}
              value={(sample) => sample.mem}
              words={mebibytes}
              height={90}
            />
          )}
          <Wanted app={app} more={more.value ? definitionOf(more.value.app) : null} />
          <Hand>{`synod explain ${name}`}</Hand>
        </div>
      </div>
    </Fragment>
  );
}
