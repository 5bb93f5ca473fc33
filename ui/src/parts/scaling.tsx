// What bounds an app's count, as terms of a list.
import { Fragment, h } from 'preact';
import { Autoscale } from '../plan';
import { plural } from '../words';

export function Scaling({ definition }: { definition: Record<string, unknown> | null }) {
  const least = Number(definition?.minAvailable ?? 0);
  const auto = definition?.autoscale as Autoscale | undefined;
  const targets = [
    auto?.cpuPercent && `${auto.cpuPercent} % CPU`,
    auto?.memoryPercent && `${auto.memoryPercent} % memory`,
    auto?.requestsPerSecond && `${auto.requestsPerSecond} requests a second`,
  ];
  return (
    <Fragment>
      {least > 0 && (
        <Fragment>
          <dt>Min. available</dt>
          <dd>evictions leave {plural(least, 'ready instance')}</dd>
        </Fragment>
      )}
      {auto && (
        <Fragment>
          <dt>Autoscaling</dt>
          <dd>
            {auto.min} to {auto.max} instances, at {targets.filter(Boolean).join(' and ')} each
          </dd>
        </Fragment>
      )}
    </Fragment>
  );
}
