// What can be done, and how it is taken back (docs/formats/console.md, "Everything else of the scheduler of apps").
import { act, ask, pathOf, Refused } from './data/ask';
import { drainPreview } from './data/drain';
import { isCompleted } from './data/kinds';
import { Agent, App, Job, Rollout, Task, Version } from './data/shapes';
import { Done, Question } from './parts/page';
import { Autoscale, beyondAutoscale, scalePreview } from './plan';
import { goOn, to } from './route';
import { lastOf, plural, stop } from './words';

// A change that runs into another one can take its place; that is offered, not done.
export async function change(
  method: string,
  path: string,
  body: unknown,
  done: (answer: string) => Done,
): Promise<Done> {
  try {
    return done(await act(method, path, body));
  } catch (error) {
    if (!(error instanceof Refused && error.status === 409)) {
      throw error;
    }
    const forced = `${path}${path.includes('?') ? '&' : '?'}force=true`;
    return {
      text: 'Not applied: another deployment of this app is in progress',
      bad: true,
      offer: { label: 'Replace that deployment', run: async () => done(await act(method, forced, body)) },
    };
  }
}

export const appPath = (name: string) => `/v2/apps/${pathOf(name)}`;

// Whoever stops, restarts or takes back an app means it whatever else is under way: that gives way.
const atOnce = 'force=true';

// What a change began with is named by a version, which stays: the way back works after weeks.
async function versionNow(name: string): Promise<string> {
  return (await ask<{ app: { version: string } }>(appPath(name))).app.version;
}

export async function changeWithWayBack(method: string, name: string, path: string, body: unknown, text: string) {
  const before = await versionNow(name);
  return change(method, path, body, () => ({
    text,
    offer: { label: 'Undo', run: () => rollBack(name, before, 'its previous version') },
  }));
}

// This app alone. To undo the whole deployment would delete the apps that it has created, with their volumes.
export const goBack = (name: string, rollout: Rollout): Promise<Done> =>
  rollBack(name, rollout.from, 'its previous version');

export const hold = (deployment: string, held: boolean): Promise<Done> =>
  change('PUT', `/v2/deployments/${encodeURIComponent(deployment)}`, { held }, () => ({
    text: held ? 'Deployment paused' : 'Deployment resumed',
    offer: { label: 'Undo', run: () => hold(deployment, !held) },
  }));

export function setInstances(name: string, from: number, instances: number): Promise<Done> {
  return change('PUT', `${appPath(name)}?${atOnce}`, { instances }, () => ({
    text: `Scaling ${name} from ${from} to ${instances}`,
    offer: { label: 'Undo', run: () => setInstances(name, instances, from) },
  }));
}

export function scaling(app: App, autoscale?: Autoscale): Question {
  const words = (value: string) => {
    const more = Number(value) - app.instances;
    const of = `${plural(Math.abs(more), 'instance')} of ${app.cpus} CPUs and ${app.mem} MiB`;
    const beyond = beyondAutoscale(autoscale, Number(value));
    if (beyond && more !== 0) {
      return beyond;
    }
    return Number(value) < 0
      ? 'Must be 0 or more'
      : value === '' || more === 0
        ? 'No change'
        : more > 0
          ? `Starts ${of}`
          : `Stops ${of}`;
  };
  return {
    title: `Scale ${app.name}`,
    text: `Desired now: ${plural(app.instances, 'instance')}.${autoscale ? ' The count holds until its autoscaler changes it.' : ''}`,
    go: 'Scale',
    fields: [
      { name: 'instances', label: 'Instances', kind: 'number', min: 0, value: String(app.instances), hint: words },
    ],
    preview: ({ instances }) =>
      Number(instances) > app.instances && !beyondAutoscale(autoscale, Number(instances))
        ? scalePreview(app.name, Number(instances))
        : Promise.resolve(''),
    run: async ({ instances }) => {
      if (beyondAutoscale(autoscale, Number(instances))) {
        throw new Error('Not scaled. Edit the app to change the limits of its autoscaler.');
      }
      return setInstances(app.name, app.instances, Number(instances));
    },
  };
}

export const restart = (app: App): Promise<Done> =>
  change('POST', `${appPath(app.name)}/restart?${atOnce}`, undefined, () => ({
    text: `${app.name}: restarting ${plural(app.instances, 'instance')}`,
  }));

export const rollBack = (name: string, version: string, said: string): Promise<Done> =>
  changeWithWayBack('PUT', name, `${appPath(name)}?${atOnce}&keepScaling=true`, { version },
    `Rolling back ${name} to ${said}`);

export const goingBack = (name: string, version: Version): Question => ({
  title: `Roll back to v${version.number}`,
  text: stop(`This version failed: ${version.mark_message || plural(version.fared?.failures ?? 0, 'failure')}`),
  go: `Roll back to v${version.number}`,
  danger: true,
  run: () => rollBack(name, version.version, `v${version.number}`),
});

export const tryNow = async (name: string): Promise<Done> => {
  await act('DELETE', `/v2/queue/${pathOf(name)}/delay`);
  return { text: `Retrying ${name} now` };
};

export function deleting(app: App, versions: number, users: string[]): Question {
  const ends = app.running > 0 ? `${plural(app.running, 'running instance')} will be stopped. ` : '';
  const data = app.keeps_volumes ? ' The data in its volumes is deleted permanently.' : '';
  const used = users.length > 0 ? ` It is a dependency of ${users.join(', ')}.` : '';
  const instead = app.global || isCompleted(app) ? '' : ' Use Stop to keep them.';
  return {
    title: `Delete ${lastOf(app.name)}`,
    text: `${ends}Its definition and ${plural(versions, 'version')} will be deleted.${data}${instead}${used}`,
    go: `Delete ${lastOf(app.name)}`,
    danger: true,
    run: () =>
      change('DELETE', appPath(app.name), undefined, () => {
        goOn(to.app(app.name), to.overview);
        return { text: `${app.name} is being deleted` };
      }),
  };
}

export function ending(task: Task, app: string): Question {
  const another = app ? 'A new instance replaces it.' : `${task.framework} is notified.`;
  return {
    title: `Kill ${task.name}`,
    text: `Its process on ${task.agent} is stopped. ${another}`,
    go: `Kill ${task.name}`,
    danger: true,
    run: () =>
      app
        ? change('DELETE', `${appPath(app)}/tasks/${encodeURIComponent(task.id)}`, undefined, () => ({
            text: `Killing ${task.name}`,
          }))
        : change('POST', '/synod/v1/kill', { framework_id: task.framework_id, task_id: task.id }, () => ({
            text: `Killing ${task.name}`,
          })),
  };
}

const agentCall = (type: string, member: string, agent: Agent) =>
  act('POST', '/api/v1', { type, [member]: { agent_id: { value: agent.id } } });

// The masters carry it out, also if this page is closed.
async function drain(agent: Agent, hasApps: boolean): Promise<Done> {
  await act('POST', '/synod/v1/drains', { agent_id: agent.id });
  return {
    text: `${agent.name} is cordoned${hasApps ? ', and its apps are moving to other agents' : ''}`,
    offer: { label: 'Uncordon', run: () => endDrain(agent) },
  };
}

export function draining(agent: Agent, tasks: Task[]): Question {
  const foreign = tasks.filter((task) => task.framework !== 'synod-services');
  const hasApps = foreign.length < tasks.length;
  const names = `${foreign.slice(0, 8).map((task) => task.name).join(', ')}${foreign.length > 8 ? ' and others' : ''}`;
  const others = foreign.length > 0 ? ` Tasks of other frameworks are stopped last: ${names}.` : '';
  return {
    title: `Drain ${agent.name}`,
    text: `${agent.name} accepts no new tasks.${others} To only cordon it: synod drain --keep ${agent.name}`,
    go: `Drain ${agent.name}`,
    preview: hasApps ? () => drainPreview(agent.id) : undefined,
    run: () => drain(agent, hasApps),
  };
}

export function stoppingTasks(agent: Agent, tasks: Task[]): Question {
  const names = tasks.slice(0, 8).map((task) => task.name);
  return {
    title: `Stop the tasks on ${agent.name}`,
    text:
      `${names.join(', ')}${tasks.length > names.length ? ' and others' : ''}: stopped without waiting for a replacement. ` +
      `What cannot run elsewhere is down until ${agent.name} is uncordoned. Apps keep their minAvailable.`,
    go: `Stop ${plural(tasks.length, 'task')}`,
    danger: true,
    run: async () => {
      await act('POST', '/synod/v1/drains', { agent_id: agent.id, now: true });
      return { text: `Stopping the tasks on ${agent.name}` };
    },
  };
}

export async function endDrain(agent: Agent): Promise<Done> {
  await act('DELETE', `/synod/v1/drains/${encodeURIComponent(agent.id)}`);
  await agentCall('REACTIVATE_AGENT', 'reactivate_agent', agent);
  return { text: `${agent.name} accepts tasks again` };
}

export function forgetting(agent: Agent): Question {
  return {
    title: `Remove ${agent.name}`,
    text: 'It can rejoin only as a new agent, which stops any tasks still running there.',
    go: `Remove ${agent.name}`,
    danger: true,
    run: async () => {
      await agentCall('MARK_AGENT_GONE', 'mark_agent_gone', agent);
      return { text: `${agent.name} is removed` };
    },
  };
}

const jobPath = (id: string) => `/v1/jobs/${encodeURIComponent(id)}`;

export async function runJob(job: Job): Promise<Done> {
  const run = JSON.parse(await act('POST', `${jobPath(job.job.id)}/runs`)) as { id?: string };
  return {
    text: `Started a run of ${job.job.id}`,
    offer: run.id ? { label: 'Undo', run: () => stopRun(job.job.id, String(run.id)) } : undefined,
  };
}

export async function stopRun(job: string, run: string): Promise<Done> {
  await act('POST', `${jobPath(job)}/runs/${encodeURIComponent(run)}/actions/stop`);
  return { text: `Stopping the run of ${job}` };
}

export function endingRun(job: Job, run: string, since: string): Question {
  return {
    title: `Stop the run of ${job.job.id}`,
    text: `It was created ${since} ago. The schedule is not affected.`,
    go: 'Stop this run',
    danger: true,
    run: () => stopRun(job.job.id, run),
  };
}

const schedulesOf = (job: Job) => job.job.schedules ?? [];
export const isPaused = (job: Job) => schedulesOf(job).length > 0 && schedulesOf(job).every((one) => one.enabled === false);

// Its timetable rests; runs that are under way go on, and it runs when asked.
export async function pauseJob(job: Job, paused: boolean, why = ''): Promise<Done> {
  const because = why.trim() ? `?because=${encodeURIComponent(why.trim())}` : '';
  for (const schedule of schedulesOf(job)) {
    const path = `${jobPath(job.job.id)}/schedules/${encodeURIComponent(schedule.id)}`;
    await act('PUT', path + because, { ...schedule, enabled: !paused });
  }
  return {
    text: paused ? `${job.job.id} is paused: no runs are scheduled` : `${job.job.id} is resumed`,
    offer: { label: paused ? 'Resume' : 'Pause again', run: () => pauseJob(job, !paused, job.pause?.why) },
  };
}

export const pausing = (job: Job): Question => ({
  title: `Pause ${job.job.id}`,
  text: 'No runs are scheduled until it is resumed. It can still be run manually.',
  go: 'Pause',
  fields: [{ name: 'why', label: 'Reason (shown to others)', kind: 'text', value: '', optional: true }],
  run: ({ why }) => pauseJob(job, true, why),
});

export function deletingJob(job: Job): Question {
  const runs = job.runs.length > 0 ? 'The current run is stopped. ' : '';
  const past = job.successes + job.failures;
  return {
    title: `Delete ${job.job.id}`,
    text: `${runs}Its definition, its schedule and the history of ${plural(past, 'run')} will be deleted. Use Pause to keep them.`,
    go: `Delete ${job.job.id}`,
    danger: true,
    run: async () => {
      await act('DELETE', `${jobPath(job.job.id)}?stopCurrentJobRuns=true`);
      goOn(to.job(job.job.id), to.jobs);
      return { text: `${job.job.id} is deleted` };
    },
  };
}
