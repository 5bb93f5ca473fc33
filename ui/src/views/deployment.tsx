// One change of an app under way: will it end well?
import { Fragment, h } from 'preact';
import { goBack, hold } from '../actions';
import { expectedOf, isCompleted } from '../data/kinds';
import { placeOfApp } from '../data/rights';
import { Rollout, Side, Version, WholeApp } from '../data/shapes';
import { Store } from '../data/store';
import { LastChange } from '../parts/last_change';
import { Act, Because, Hand, Waiting } from '../parts/marks';
import { Measures } from '../parts/measures';
import { Output } from '../parts/output';
import { useAsked } from '../parts/page';
import { DeploymentOutcome, StatusLine } from '../parts/status';
import { TrialPanel } from '../parts/trial';
import { to } from '../route';
import { age, fully, plural, when } from '../words';
import { servicesId } from './overview';
import { changesSaid } from './past';

const in_a_row = 8;

interface BoxProps {
  side: Side | null;
  // Said where there is no instance.
  none: string;
  app: WholeApp;
  framework: string;
}

function Box({ side, none, app, framework }: BoxProps) {
  if (!side) {
    return <div class="inst gone">{none}</div>;
  }
  const task = app.tasks.find((one) => one.task_id === side.task_id);
  const health = task?.health?.healthy === false ? task.health.text : '';
  // The one that is tried out serves its share, though it replaces nobody yet.
  const state = app.rollout?.canary ? (task?.state ?? side.state) : side.state;
  const said = state === 'healthy' ? 'ready' : health || state;
  return (
    <div class={`inst ${task?.old ? 'old' : state}`} title={task?.why?.text ?? said}>
      {side.task_id ? <a href={to.task(framework, side.task_id)}>{said}</a> : said}
      <small>{side.agent || 'no agent yet'}</small>
    </div>
  );
}

// Old above new, each with what takes its place.
function Pairs({ app, rollout, framework }: { app: WholeApp; rollout: Rollout; framework: string }) {
  const lines: Rollout['pairs'][] = [];
  for (let at = 0; at < rollout.pairs.length; at += in_a_row) {
    lines.push(rollout.pairs.slice(at, at + in_a_row));
  }
  return (
    <Fragment>
      {lines.map((pairs) => (
        <div class="swap" role="group" aria-label="Old and new instances" style={{ '--n': pairs.length }}>
          <div class="of">
            <b>Old</b>
          </div>
          {pairs.map((pair) => (
            <Box side={pair.old} none={rollout.from ? 'stopped' : '-'} app={app} framework={framework} />
          ))}
          <div class="tie none" />
          {pairs.map((pair) => (
            <div class={`tie ${pair.new?.state === 'healthy' ? '' : 'no'}`}>
              <span>{pair.place}</span>
            </div>
          ))}
          <div class="of">
            <b>New</b>
          </div>
          {pairs.map((pair) => (
            <Box side={pair.new} none="next" app={app} framework={framework} />
          ))}
        </div>
      ))}
    </Fragment>
  );
}

function versionOf(app: WholeApp, rollout: Rollout): Version | undefined {
  return app.versions?.find((one) => one.version === rollout.to) ?? app.versions?.[0];
}

function Changes({ app, rollout }: { app: WholeApp; rollout: Rollout }) {
  const version = versionOf(app, rollout);
  return (
    <section>
      <h2>Changes</h2>
      <p>{version ? changesSaid(version) || 'None: this is a restart' : 'Not available'}</p>
    </section>
  );
}

export function Deployment({ store, name }: { store: Store; name: string }) {
  const now = store.now();
  const row = store.rows.apps.get(name);
  const asked = useAsked<{ apps: WholeApp[] }>(`/synod/v1/services?app=${encodeURIComponent(name)}`, row, 1000);
  const app = asked.value?.apps.find((one) => one.name === name);
  const framework = servicesId(store);
  const crumb = (
    <nav class="crumb" aria-label="Breadcrumb">
      <a href={to.overview}>Apps</a> / <a href={to.app(name)}>{name}</a> /
    </nav>
  );
  if (!app) {
    return (
      <Fragment>
        {crumb}
        <h1>{name}</h1>
        <Waiting what="the deployment" trouble={asked.value ? `there is no app ${name}` : asked.trouble} />
      </Fragment>
    );
  }
  const rollout = app.rollout;
  if (!rollout) {
    return (
      <Fragment>
        {crumb}
        <h1>
          {name} <span class="soft">no deployment in progress</span>
        </h1>
        <p>
          {isCompleted(app) ? 'It has completed.' : `${app.running} of ${plural(expectedOf(app), 'instance')} running.`}{' '}
          <a class="link" href={to.app(name)}>
            Go to {name}
          </a>
        </p>
        <DeploymentOutcome app={app} />
        <LastChange app={app} now={now} />
      </Fragment>
    );
  }
  const next = rollout.pairs.find((pair) => pair.new?.task_id && pair.new.state !== 'healthy');
  const waits = app.tasks.find((task) => task.task_id !== '' && task.task_id === next?.new?.task_id);
  const why = app.why;
  const by = versionOf(app, rollout)?.by;
  return (
    <Fragment>
      {crumb}
      <div class="title">
        <div>
          <h1>
            {name} {rollout.canary ? 'canary deployment' : 'rolling update'}{' '}
            <span class="soft">
              {!rollout.canary && `${rollout.done} of ${rollout.of} replaced, ${rollout.serving} serving`}
            </span>
          </h1>
          {app.status && <StatusLine status={app.status} now={now} />}
          <DeploymentOutcome app={app} />
          {why && !(rollout.canary && why.level === 'waits') && <Because why={why} now={now} />}
          {rollout.waits_for.length > 0 && (
            <p class="soft">
              Waiting for{' '}
              {rollout.waits_for.map((other) => (
                <a class="link" href={to.app(other)}>
                  {other}{' '}
                </a>
              ))}
            </p>
          )}
        </div>
        {!rollout.canary && (
          <div class="acts">
            <Act
              label={rollout.held ? 'Resume' : 'Pause'}
              right="change_apps"
              at={placeOfApp(app.name)}
              text={
                rollout.held
                  ? 'Replaces the remaining instances'
                  : `No more instances are replaced until you resume; ${rollout.serving} serving`
              }
              now={() => hold(rollout.deployment, !rollout.held)}
            />
            {/* A first deployment has no previous version. */}
            {rollout.from && (
              <Act
                label="Roll back"
                right="change_apps"
                at={placeOfApp(app.name)}
                text={`Replaces ${plural(rollout.done, 'new instance')} with the previous version`}
                now={() => goBack(name, rollout)}
              />
            )}
          </div>
        )}
      </div>
      <TrialPanel app={app} now={now} />
      <Measures app={app} />
      <Pairs app={app} rollout={rollout} framework={framework} />
      <div class="cols" style={{ marginTop: '28px' }}>
        <section class="sheet">
          <div class="tabs">
            <b class="head">{waits ? `Logs of ${waits.name}` : 'Logs'}</b>
          </div>
          {waits ? (
            <Output
              source={{ agent: waits.agent_id, framework, task: waits.task_id }}
              label={`Logs of ${waits.name}`}
            />
          ) : (
            <p class="nothing">No new instance is starting.</p>
          )}
        </section>
        <div>
          <Changes app={app} rollout={rollout} />
          <section>
            <h2>Strategy</h2>
            <dl>
              <dt>Started</dt>
              <dd title={fully(rollout.since_at_ms)}>
                {when(rollout.since_at_ms, now)}, {age(now - rollout.since_at_ms)} ago
              </dd>
              {by && (
                <Fragment>
                  <dt>By</dt>
                  <dd>{by}</dd>
                </Fragment>
              )}
              <dt>At least</dt>
              <dd>
                {rollout.serving_min} of {app.instances} serving
              </dd>
              <dt>At most</dt>
              <dd>{rollout.extra_max} above the desired count</dd>
            </dl>
          </section>
          <Hand>{`synod explain ${name}`}</Hand>
        </div>
      </div>
    </Fragment>
  );
}
