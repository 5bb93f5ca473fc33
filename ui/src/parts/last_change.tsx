// What was done to an app last, by whom, and the way back: it sets a version or a number, so it works after weeks.
import { h } from 'preact';
import { hold, rollBack, setInstances } from '../actions';
import { placeOfApp } from '../data/rights';
import { Version, WholeApp } from '../data/shapes';
import { wentBack } from '../data/trial';
import { changesSaid } from '../views/past';
import { fully, plural, when } from '../words';
import { Act } from './marks';
import { whoSaid } from './page';

const scaled = (version: Version) => version.changes.find((change) => change.field === 'instances');
export const onlyScales = (version: Version) => version.changes.length === 1 && scaled(version) !== undefined;

// How many it had when it was stopped; 0 if it was not, or nobody knows.
export function stoppedAt(app: { instances: number; versions?: Version[] }): number {
  const change = app.versions?.map(scaled).find(Boolean);
  return app.instances === 0 && change ? Number(change.from) || 0 : 0;
}

export function doneSaid(version: Version): string {
  const by = whoSaid(version.by);
  const change = scaled(version);
  if (version.first) {
    return `${by} started it`;
  }
  if (version.changes.length === 0) {
    return `${by} restarted it`;
  }
  if (change && onlyScales(version)) {
    return change.to === '0'
      ? `${by} stopped it`
      : change.from === '0'
        ? `${by} started ${plural(Number(change.to), 'instance')}`
        : `${by} scaled it from ${change.from} to ${change.to}`;
  }
  return `${by} updated it to v${version.number}: ${changesSaid(version)}`;
}

function WayBack({ app, versions }: { app: WholeApp; versions: Version[] }) {
  const last = versions[0];
  // What is tried out has its way back where it is shown.
  if (app.rollout?.canary) {
    return null;
  }
  // Where the scheduler marks no versions, one that never ran is no way back.
  const marked = last.mark !== undefined;
  const before = versions.slice(1).find((version) => (marked ? version.rollback_target : version.fared?.ran !== false));
  const change = scaled(last);
  if (change && onlyScales(last)) {
    const from = Number(change.from);
    // A stopped app has Start among its actions.
    return from === 0 || app.instances === 0 || app.global ? null : (
      <Act
        label={`Scale back to ${plural(from, 'instance')}`}
        right="change_apps"
        at={placeOfApp(app.name)}
        text={`Scales to ${plural(from, 'instance')}, as before ${fully(last.at_ms)}`}
        now={() => setInstances(app.name, app.instances, from)}
      />
    );
  }
  // A restart changes nothing that could be taken back; what is left of it can be held.
  if (last.changes.length === 0 && app.rollout) {
    const { deployment, held } = app.rollout;
    return (
      <Act
        label={held ? 'Resume' : 'Pause'}
        right="change_apps"
        at={placeOfApp(app.name)}
        text={held ? 'Replaces the remaining instances' : 'No more instances are replaced until you resume'}
        now={() => hold(deployment, !held)}
      />
    );
  }
  // Nobody who is well again wants back to what failed; the versions below have that way, too.
  const failed = last.by === 'synod' || (!marked && (before?.fared?.failures ?? 0) > 0 && !app.why);
  return last.changes.length === 0 || !before || failed ? null : (
    <Act
      label={`Roll back to v${before.number}`}
      right="change_apps"
      at={placeOfApp(app.name)}
      text={`Restores the definition of ${fully(before.at_ms)}`}
      now={() => rollBack(app.name, before.version, `v${before.number}`)}
    />
  );
}

export function LastChange({ app, now }: { app: WholeApp; now: number }) {
  const versions = app.versions ?? [];
  if (versions.length === 0) {
    return null;
  }
  // A restart changes nothing that could be taken back: what did stands beside it.
  const at = versions.findIndex((version) => version.changes.length > 0 || version.first);
  const [last, real] = [versions[0], versions[Math.max(0, at)]];
  const kept = app.instances === 0 ? ` Its definition and ${plural(versions.length, 'version')} are kept.` : '';
  return (
    <div class="last" role="group" aria-label="Last change">
      <span>
        <time title={fully(last.at_ms)}>{when(last.at_ms, now)}</time> {wentBack(app) || doneSaid(last)}.{kept}
        {real !== last && ` Before that, ${when(real.at_ms, now)}, ${doneSaid(real)}.`}
      </span>
      <WayBack app={app} versions={versions.slice(versions.indexOf(real))} />
    </div>
  );
}
