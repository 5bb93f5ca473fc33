// Agents, the troubled first; what is promised and used; frameworks with their shares.
import { Fragment, h } from 'preact';
import { draining, endDrain, forgetting, stoppingTasks } from '../actions';
import { Agent, Framework, Task } from '../data/shapes';
import { lives, Store } from '../data/store';
import { ConditionsOf } from '../parts/conditions';
import { Act, Bar, Because, Hand, Instances, Name, Share } from '../parts/marks';
import { Operations } from '../parts/operations';
import { Ranked } from '../parts/order';
import { useAsked } from '../parts/page';
import { Column, plain, Table } from '../parts/table';
import { to } from '../route';
import { amount, capital, inLetters, mebibytes, partOf, since, stateOf, when } from '../words';
import { isTroubled, wordOf } from './overview';

export function countsByAgent(tasks: Iterable<Task>): Map<string, Record<string, number>> {
  const counts = new Map<string, Record<string, number>>();
  for (const task of tasks) {
    if (lives(task)) {
      const of = counts.get(task.agent_id) ?? {};
      const shape = task.why?.level === 'bad' ? 'failed' : task.state === 'TASK_RUNNING' ? 'healthy' : 'starting';
      of[shape] = (of[shape] ?? 0) + 1;
      counts.set(task.agent_id, of);
    }
  }
  return counts;
}

const need = (agent: Agent) => (isTroubled(agent) ? 0 : agent.state === 'active' ? 2 : 1);
const sumOf = (counts: Record<string, number> | undefined) =>
  Object.values(counts ?? {}).reduce((sum, n) => sum + n, 0);

function Actions({ agent, store, small }: { agent: Agent; store: Store; small?: boolean }) {
  const tasks = () => [...store.rows.tasks.values()].filter((task) => task.agent_id === agent.id && lives(task));
  const drain = (
    <Act
      small={small}
      label="Drain"
      right="change_cluster"
      text={`Its apps move to other agents, and ${agent.name} accepts no new tasks`}
      question={() => draining(agent, tasks())}
    />
  );
  if (agent.state === 'draining' || agent.state === 'deactivated') {
    const hasTasks = !small && agent.state === 'deactivated' && tasks().length > 0;
    return (
      <Fragment>
        <Act
          small={small}
          label="Uncordon"
          right="change_cluster"
          text={`${agent.name} accepts tasks again; tasks that moved do not move back`}
          now={() => endDrain(agent)}
        />
        {hasTasks && drain}
        {hasTasks && (
          <Act
            label="Stop tasks"
            right="change_cluster"
            text="Stops the tasks that remain, without waiting for replacements"
            question={() => stoppingTasks(agent, tasks())}
          />
        )}
      </Fragment>
    );
  }
  if (agent.state === 'unreachable') {
    return (
      <Act
        small={small}
        label="Remove"
        right="change_cluster"
        text={`${agent.name} can rejoin only as a new agent`}
        question={() => forgetting(agent)}
      />
    );
  }
  return drain;
}

function reasonOf(agent: Agent, now: number) {
  if (agent.why) {
    return <Because why={agent.why} now={now} />;
  }
  return agent.note ? (
    <p class="why">
      <b>because</b> {agent.note}
    </p>
  ) : null;
}

function List({ store, agents }: { store: Store; agents: Agent[] }) {
  const now = store.now();
  const counts = countsByAgent(store.rows.tasks.values());
  const of = (agent: Agent) => counts.get(agent.id) ?? {};
  const columns: Column<Agent>[] = [
    { head: 'Agent', value: (a) => a.name, width: '120px' },
    { head: 'Tasks', value: (a) => sumOf(of(a)) },
    { head: 'CPUs', value: (a) => a.allocated.cpus / (a.total.cpus || 1), width: '26%' },
    { head: 'Memory', value: (a) => a.allocated.mem / (a.total.mem || 1), width: '26%', hide: true },
    { head: 'Action', width: '100px', hide: true, num: true },
  ];
  const rows: Ranked<Agent>[] = agents.map((row) => ({ key: row.id, group: need(row), name: row.name, row }));
  const free = (a: Agent) => ({
    cpus: { promised: a.allocated.cpus, used: a.used.cpus, total: a.total.cpus },
    mem: { promised: a.allocated.mem, used: a.used.mem, total: a.total.mem },
  });
  return (
    <Table
      label="Agents"
      class="keys"
      columns={columns}
      rows={rows}
      stamp={(a) => `${Object.entries(of(a)).join()} ${a.why?.next_at_ms ? now : ''}`}
      cells={(a) => [
        <Name href={to.agent(a.id)}>{a.name}</Name>,
        <Instances
          counts={of(a)}
          text={
            a.state === 'active' ? String(sumOf(of(a))) : `${wordOf(a)}${sumOf(of(a)) ? `, ${sumOf(of(a))} left` : ''}`
          }
        />,
        <Fragment>
          <Bar {...free(a).cpus} /> {amount(a.allocated.cpus)} of {amount(a.total.cpus)}
        </Fragment>,
        <Fragment>
          <Bar {...free(a).mem} /> {partOf(a.allocated.mem, a.total.mem)}
        </Fragment>,
        <Actions small agent={a} store={store} />,
      ]}
      because={(a) => reasonOf(a, now)}
    />
  );
}

function Frameworks({ frameworks, now }: { frameworks: Framework[]; now: number }) {
  const columns: Column<Framework>[] = [
    { head: 'Framework', value: (f) => f.name },
    { head: 'Role', value: (f) => (f.roles ?? []).join(), width: '130px', hide: true },
    { head: 'Share', value: (f) => f.share_percent, width: '30%' },
    { head: 'Tasks', value: (f) => f.tasks, width: '80px', hide: true, num: true },
    { head: 'Waits for', width: '26%', hide: true },
  ];
  return (
    <section>
      <h2>
        Frameworks <small>the bar is the current share, the mark the fair share</small>
      </h2>
      <Table
        label="Frameworks"
        columns={columns}
        rows={plain(frameworks, (f) => f.id)}
        stamp={() => ''}
        cells={(f) => [
          <span class="cut name" title={f.id}>
            {f.name}
            {f.state !== 'active' && <span class="soft"> {f.state}</span>}
          </span>,
          (f.roles ?? []).join(', ') || '-',
          <Fragment>
            <Share share={f.share_percent} fair={f.fair_share_percent} />
            {Math.round(f.share_percent)} %
          </Fragment>,
          f.tasks,
          f.waits || <span class="soft">nothing</span>,
        ]}
        because={(f) => (f.why ? <Because why={f.why} now={now} /> : null)}
      />
    </section>
  );
}

interface Survey {
  risks: { text: string; fault: boolean }[];
  on_one_node: { app: string; agent: string }[];
}

// Whether the cluster survives the loss of any one node, and the apps that one loss takes whole.
function NodeLoss() {
  const survey = useAsked<Survey>('/synod/v1/plan/loss', 0, 30000).value;
  return (
    survey && (
      <div class="soft">
        {survey.risks.length === 0 && <p>The cluster survives the loss of any one node.</p>}
        {survey.risks.map((risk) => (
          <p class={risk.fault ? 'warn' : ''}>{capital(risk.text)}.</p>
        ))}
        {survey.on_one_node.length > 0 && (
          <p class="warn">
            All replicas on one node: {survey.on_one_node.map((one) => `${one.app} on ${one.agent}`).join(', ')}.
          </p>
        )}
      </div>
    )
  );
}

export function Agents({ store }: { store: Store }) {
  const agents = [...store.rows.agents.values()];
  const working = agents.filter((agent) => agent.state === 'active');
  const free = working.map((agent) => agent.total.cpus - agent.allocated.cpus);
  const sum = (of: number[]) => amount(Math.round(10 * of.reduce((all, n) => all + n, 0)) / 10);
  const others = agents.filter((agent) => agent.state !== 'active').slice(0, 5);
  return (
    <Fragment>
      <div class="title">
        <div>
          <h1>
            {agents.length === 0
              ? 'No agent has registered'
              : working.length === agents.length
                ? `${capital(inLetters(agents.length))} ${agents.length === 1 ? 'agent is' : 'agents are'} ready`
                : `${working.length} of ${agents.length} agents are ready`}
          </h1>
          <div class="soft">
            {others.map((agent) => `${agent.name} ${wordOf(agent)}. `)}
            {agents.length > 0 &&
              `${sum(free)} of ${sum(agents.map((a) => a.total.cpus))} CPUs are free, ` +
                `${sum([Math.max(0, ...free)])} at most on one agent.`}
            {agents.length === 0 && (
              <Fragment>
                Run <code>synod join</code> on a machine to add it as an agent.
              </Fragment>
            )}
          </div>
        </div>
      </div>
      <div class="stack">
        {agents.length > 0 && <List store={store} agents={agents} />}
        {agents.length > 0 && <NodeLoss />}
        {store.rows.frameworks.size > 0 && (
          <Frameworks frameworks={[...store.rows.frameworks.values()]} now={store.now()} />
        )}
      </div>
    </Fragment>
  );
}

export function Tasks({ store, tasks }: { store: Store; tasks: [string, Task][] }) {
  const now = store.now();
  const used = (key: string) => store.rows.used.get(key);
  const keyOf = (task: Task) => `${task.framework_id}/${task.id}`;
  const columns: Column<Task>[] = [
    { head: 'Task', value: (t) => t.name },
    { head: 'State', value: (t) => t.state, width: '130px', hide: true },
    { head: 'CPUs', value: (t) => used(keyOf(t))?.[0] ?? 0, width: '110px', hide: true },
    { head: 'Memory', value: (t) => used(keyOf(t))?.[1] ?? 0, width: '140px' },
    { head: 'Since', value: (t) => t.started_at_ms, width: '76px', hide: true, num: true },
  ];
  const rows = tasks.map(([key, row]): Ranked<Task> => ({ key, group: row.why ? 0 : 1, name: row.name, row }));
  return (
    <Table
      label="Tasks"
      columns={columns}
      rows={rows}
      stamp={(t) => `${since(t.started_at_ms, now)} ${used(keyOf(t))?.join() ?? ''}`}
      cells={(t) => [
        <Name href={to.task(t.framework_id, t.id)}>{t.name}</Name>,
        stateOf(t.state),
        `${amount(used(keyOf(t))?.[0] ?? 0)} of ${amount(t.cpus)}`,
        partOf(used(keyOf(t))?.[1] ?? 0, t.mem),
        since(t.started_at_ms, now),
      ]}
      because={(t) => (t.why ? <Because why={t.why} now={now} /> : null)}
    />
  );
}

export function AgentView({ store, id }: { store: Store; id: string }) {
  const now = store.now();
  const agent = store.rows.agents.get(id) ?? [...store.rows.agents.values()].find((one) => one.name === id);
  if (!agent) {
    return (
      <Fragment>
        <h1>{id}</h1>
        <p class="nothing">
          No agent has this id or name.{' '}
          <a class="link" href={to.agents}>
            All agents
          </a>
        </p>
      </Fragment>
    );
  }
  const tasks = [...store.rows.tasks].filter(([, task]) => task.agent_id === agent.id && lives(task));
  return (
    <Fragment>
      <nav class="crumb" aria-label="Breadcrumb">
        <a href={to.agents}>Agents</a> /
      </nav>
      <div class="title">
        <div>
          <h1>
            {agent.name}{' '}
            <span class="soft">
              {wordOf(agent)}
              {agent.since_at_ms ? ` since ${when(agent.since_at_ms, now)}` : ''}
            </span>
          </h1>
          {reasonOf(agent, now)}
          <ConditionsOf kind="node" name={agent.name} stamp={agent.state} />
        </div>
        <div class="acts">
          <Actions agent={agent} store={store} />
        </div>
      </div>
      <div class="cols">
        <div class="stack">
          <Operations targets={[agent.name, agent.id]} />
          {tasks.length > 0 ? <Tasks store={store} tasks={tasks} /> : <p class="nothing sheet">No tasks are running here.</p>}
        </div>
        <div>
          <section>
            <h2>
              Capacity <small>allocated above, used below</small>
            </h2>
            <dl>
              <dt>CPUs</dt>
              <dd>
                <Bar promised={agent.allocated.cpus} used={agent.used.cpus} total={agent.total.cpus} />{' '}
                {amount(agent.allocated.cpus)} of {amount(agent.total.cpus)}
              </dd>
              <dt>Memory</dt>
              <dd>
                <Bar promised={agent.allocated.mem} used={agent.used.mem} total={agent.total.mem} />{' '}
                {partOf(agent.allocated.mem, agent.total.mem)}
              </dd>
              {agent.total.disk !== undefined && (
                <Fragment>
                  <dt>Disk</dt>
                  <dd>{mebibytes(agent.total.disk)}</dd>
                </Fragment>
              )}
            </dl>
          </section>
          <section>
            <h2>Details</h2>
            <dl>
              <dt>Address</dt>
              <dd>{agent.address}</dd>
              {Object.entries(agent.attributes ?? {}).map(([name, value]) => (
                <Fragment>
                  <dt>{name}</dt>
                  <dd>{String(value)}</dd>
                </Fragment>
              ))}
              <dt>Id</dt>
              <dd class="mono">{agent.id}</dd>
            </dl>
          </section>
          <Hand>{`synod drain ${agent.name}`}</Hand>
        </div>
      </div>
    </Fragment>
  );
}
