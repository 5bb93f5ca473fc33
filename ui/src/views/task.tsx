// One task: why, its life, what it prints, its files, a shell, what it uses.
import { Fragment, h } from 'preact';
import { ending, tryNow } from '../actions';
import { isCompleted, limitSaid, memoryLimitOf } from '../data/kinds';
import { placeOfApp } from '../data/rights';
import { Task, WholeApp, WholeTask } from '../data/shapes';
import { appOf, jobOfTask, lives, Sample, Store } from '../data/store';
import { Files } from '../parts/files';
import { Act, Because, Hand, Waiting } from '../parts/marks';
import { Output } from '../parts/output';
import { useAsked } from '../parts/page';
import { Plot } from '../parts/plot';
import { Source } from '../parts/reader';
import { runSaid } from '../parts/runs';
import { Before } from '../parts/sheet';
import { TerminalIn } from '../parts/shell';
import { Tabs } from '../parts/tabs';
import { to } from '../route';
import { age, amount, clock, fully, mebibytes, span, stateOf } from '../words';
import { runsOf } from './app';
import { servicesId } from './overview';

const ended = new Set(['TASK_FAILED', 'TASK_ERROR', 'TASK_LOST', 'TASK_DROPPED', 'TASK_GONE', 'TASK_UNREACHABLE']);

function Life({ task, now }: { task: WholeTask; now: number }) {
  const life = task.life ?? [];
  if (life.length === 0) {
    return null;
  }
  const spanOf = (at: number) => (life[at + 1]?.at_ms ?? (lives(task) ? now : life[at].at_ms)) - life[at].at_ms;
  const longest = Math.max(1, ...life.map((_, at) => spanOf(at)));
  return (
    <ol class="life" aria-label="Timeline">
      {life.map((step, at) => {
        const last = at === life.length - 1;
        const bad = ended.has(step.state);
        const took =
          last && !lives(task)
            ? clock(step.at_ms)
            : last
              ? `for ${age(now - step.at_ms)}`
              : `${span(spanOf(at))}, from ${clock(step.at_ms)}`;
        return (
          // The longest is three times as wide as one that took no time.
          <li
            class={bad ? 'x' : step.state === 'TASK_RUNNING' ? '' : 'w'}
            style={{ '--w': 1 + (2 * spanOf(at)) / longest }}
            title={fully(step.at_ms)}
          >
            {stateOf(step.state)}
            <small>{took}</small>
            {step.text && (
              <small class="cut" title={step.text}>
                {step.text}
              </small>
            )}
          </li>
        );
      })}
    </ol>
  );
}

function Usage({ task, limit, samples }: { task: Task; limit: number; samples: Sample[] }) {
  return (
    <Fragment>
      <Plot
        title="Memory"
        limit={limit}
        said={limitSaid(limit)}
        lines={[samples]}
        value={(s) => s.mem}
        words={mebibytes}
        height={90}
      />
      <Plot
        title="CPUs"
        limit={task.cpus}
        said={`allocated ${amount(task.cpus)}`}
        lines={[samples]}
        value={(s) => s.cpus}
        words={amount}
        height={60}
      />
    </Fragment>
  );
}

// What the master remembers, then what this page has heard since.
function samplesOf(task: WholeTask, heard: Sample[]): Sample[] {
  const told = (task.usage ?? []).map(([at_ms, cpus, mem]) => ({ at_ms, cpus, mem }));
  const last = told[told.length - 1]?.at_ms ?? 0;
  return [...told, ...heard.filter((sample) => sample.at_ms > last)];
}

function find(store: Store, framework: string, id: string): [string, Task] | undefined {
  const row = framework ? store.rows.tasks.get(`${framework}/${id}`) : undefined;
  return row ? [`${framework}/${id}`, row] : [...store.rows.tasks].find(([, task]) => task.id === id);
}

function Facts({ task }: { task: Task }) {
  return (
    <section>
      <h2>Placement</h2>
      <dl>
        <dt>Agent</dt>
        <dd>
          <a class="link" href={to.agent(task.agent_id)}>
            {task.agent}
          </a>
        </dd>
        {task.pid > 0 && (
          <Fragment>
            <dt>Process</dt>
            <dd>{task.pid}</dd>
          </Fragment>
        )}
        {task.ports.length > 0 && (
          <Fragment>
            <dt>Ports</dt>
            <dd>{task.ports.join(', ')}</dd>
          </Fragment>
        )}
        <dt>Framework</dt>
        <dd>{task.framework}</dd>
        <dt>Id</dt>
        <dd class="mono">{task.id}</dd>
      </dl>
    </section>
  );
}

// Which life of its instance this task is, and the ways to those before and after.
function RunOf({ app, task, framework, now }: { app: WholeApp; task: string; framework: string; now: number }) {
  const runs = app.tasks.map(runsOf).find((some) => some.some((run) => run.task_id === task)) ?? [];
  const at = runs.findIndex((run) => run.task_id === task);
  if (runs.length < 2) {
    return null;
  }
  const way = (label: string, by: number) =>
    runs[at + by] && (
      <a class="link" href={to.task(framework, runs[at + by].task_id)} title={runSaid(runs[at + by], now)}>
        {label}
      </a>
    );
  return (
    <p class="last">
      <span>{runSaid(runs[at], now)}.</span>
      {way('Previous run', -1)}
      {way('Next run', 1)}
    </p>
  );
}

// Of the same app, and running: to read them in one.
function beside(app: WholeApp | undefined, source: Source): Source[] {
  return (app?.tasks ?? [])
    .filter((one) => one.task_id && one.task_id !== source.task && one.phase === 'running')
    .map((one) => ({ ...source, agent: one.agent_id, task: one.task_id, name: one.name.slice(one.name.lastIndexOf('.')) }));
}

// What ran in its place before, the latest first: "run 12, from 14:27:37".
function livesBefore(app: WholeApp | undefined, source: Source): Before[] {
  const runs = (app?.tasks ?? []).map(runsOf).find((some) => some.some((run) => run.task_id === source.task)) ?? [];
  const at = runs.findIndex((run) => run.task_id === source.task);
  return runs
    .slice(0, Math.max(0, at))
    .map((run) => ({
      source: { ...source, agent: run.agent_id, task: run.task_id },
      said: `run ${run.number}, from ${clock(run.started_at_ms || run.ended_at_ms)}`,
      ended: runSaid(run, run.ended_at_ms),
      ended_at_ms: run.ended_at_ms,
    }))
    .reverse();
}

export function TaskView({ store, framework, id }: { store: Store; framework: string; id: string }) {
  const now = store.now();
  const known = find(store, framework, id);
  const of = framework || known?.[1].framework_id || '';
  const query = new URLSearchParams({ ...(of && { framework_id: of }), task_id: id });
  const asked = useAsked<WholeTask>(`/synod/v1/task?${query.toString()}`, known?.[1], 10_000);
  const appName = known && known[1].framework_id === servicesId(store) ? appOf(known[1].name) : '';
  const services = useAsked<{ apps: WholeApp[] }>(
    appName && `/synod/v1/services?app=${encodeURIComponent(appName)}`,
    store.rows.apps.get(appName),
    10_000,
  );
  const task: WholeTask | undefined = asked.value ? { ...asked.value, ...known?.[1] } : known?.[1];
  if (!task) {
    return (
      <Fragment>
        <h1>{id}</h1>
        <Waiting what="the task" trouble={asked.trouble} />
      </Fragment>
    );
  }
  const isOurs = task.framework_id === servicesId(store);
  const job = isOurs ? jobOfTask(store.rows.jobs.values(), task.id) : '';
  // The name of a job's task can look like that of an instance.
  const app = isOurs && !job && store.rows.apps.has(appOf(task.name)) ? appOf(task.name) : '';
  const source = {
    agent: task.agent_id,
    framework: task.framework_id,
    task: task.id,
    name: task.name.slice(task.name.lastIndexOf('.')),
  };
  const whole = services.value?.apps.find((one) => one.name === app);
  const row = store.rows.apps.get(app);
  const runs = task.state === 'TASK_RUNNING';
  return (
    <Fragment>
      <nav class="crumb" aria-label="Breadcrumb">
        {app ? (
          <Fragment>
            <a href={to.overview}>Apps</a> / <a href={to.app(app)}>{app}</a> /
          </Fragment>
        ) : job ? (
          <Fragment>
            <a href={to.jobs}>Jobs</a> / <a href={to.job(job)}>{job}</a> /
          </Fragment>
        ) : (
          <a href={to.agents}>{task.framework}</a>
        )}
      </nav>
      <div class="title">
        <div>
          <h1>
            {task.name} <span class="soft">{stateOf(task.state)}</span>
          </h1>
          {row?.ensemble && (
            <p class="soft">
              This task only reserves resources for a member of the ensemble{' '}
              <a class="link" href={to.ensemble(row.ensemble)}>
                {row.ensemble}
              </a>
              .
            </p>
          )}
          {task.why ? (
            <Because why={task.why} now={now}>
              {task.last_line && (
                <Fragment>
                  Last log line: <code>{task.last_line}</code>
                </Fragment>
              )}
            </Because>
          ) : (
            task.message &&
            !runs && (
              <p class="why">
                <b>because</b> {task.message}
              </p>
            )
          )}
        </div>
        <div class="acts">
          {row && !row.ensemble && !isCompleted(row) && !lives(task) && (
            <Act
              label="Retry now"
              right="change_apps"
              at={placeOfApp(app)}
              text={`Skips the restart backoff of ${app}`}
              now={() => tryNow(app)}
            />
          )}
          {lives(task) && !row?.ensemble && (
            <Act
              label="Kill"
              right={app ? 'change_apps' : 'change_cluster'}
              at={app ? placeOfApp(app) : ''}
              text="Stops its process"
              question={() => ending(task, app)}
            />
          )}
        </div>
      </div>
      {whole && <RunOf app={whole} task={task.id} framework={task.framework_id} now={now} />}
      <Life task={task} now={now} />
      <div class="cols">
        <Tabs
          key={task.id}
          label={`Inside ${task.name}`}
          kept="Terminal"
          panels={[
            [
              'Logs',
              () => (
                <Output
                  source={source}
                  others={beside(whole, source)}
                  before={livesBefore(whole, source)}
                  label={`Logs of ${task.name}`}
                />
              ),
            ],
            ['Files', () => <Files source={source} />],
            ['Terminal', () => <TerminalIn source={source} name={task.name} app={app} runs={runs} />],
          ]}
        />
        <div>
          <Usage
            task={task}
            limit={row?.mem_limit ? memoryLimitOf(row) : task.mem}
            samples={samplesOf(task, known ? (store.samples.get(known[0]) ?? []) : [])}
          />
          <Facts task={task} />
          <Hand>{`synod logs -f ${task.name}`}</Hand>
        </div>
      </div>
    </Fragment>
  );
}
