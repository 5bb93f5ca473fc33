// The health state of an app and the outcome of its last deployment, as the app scheduler reports them.
import { h } from 'preact';
import { App, AppStatus } from '../data/shapes';
import { capital, stop, when } from '../words';

// 0: unhealthy, 1: in progress, 2: nothing to do. A state that a later release adds is shown as in progress.
export function severityOf(status: AppStatus): 0 | 1 | 2 {
  const known: Record<string, 0 | 2> = { Degraded: 0, Failed: 0, Healthy: 2, Stopped: 2 };
  return known[status.state] ?? 1;
}

export function State({ status }: { status?: AppStatus }) {
  return status ? (
    <span class={['trouble', 'warn', 'soft'][severityOf(status)]} title={status.reason}>
      {status.state}
    </span>
  ) : null;
}

// "Degraded (CrashLoop) since 14:02"
export function StatusLine({ status, now }: { status: AppStatus; now: number }) {
  return (
    <p class="soft" role="group" aria-label="Status">
      <b>
        <State status={status} />
      </b>
      {severityOf(status) < 2 && ` (${status.reason})`}
      {!!status.since_at_ms && ` since ${when(status.since_at_ms, now)}`}.
    </p>
  );
}

export function DeploymentOutcome({ app }: { app: App }) {
  const last = app.last_deployment;
  const outcome = { failed: 'failed', rolled_back: 'was rolled back' }[last?.state ?? ''];
  return last && outcome ? (
    <p class={last.state === 'failed' ? 'trouble' : 'soft'} role="group" aria-label="Last deployment">
      The last deployment {outcome} ({last.reason}). {capital(stop(last.message))}
    </p>
  ) : null;
}
