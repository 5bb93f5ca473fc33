// What is wrong, and what to do about it.
import { Fragment, h } from 'preact';
import { Condition } from '../data/shapes';
import { to } from '../route';
import { stop } from '../words';
import { useAsked } from './page';

const shown_max = 5;

export const ConditionLine = ({ condition }: { condition: Condition }) => (
  <p class="wraps">
    <span class={condition.severity === 'critical' ? 'trouble' : ''}>{stop(condition.cause)}</span>{' '}
    <span class="soft">{condition.advice}</span>
  </p>
);

// On the page of one object.
export function ConditionsOf({ kind, name, stamp }: { kind: string; name: string; stamp: unknown }) {
  const path = `/synod/v1/objects/${kind}?name=${encodeURIComponent(name)}`;
  const all = useAsked<{ objects: { conditions: Condition[] }[] }>(path, stamp, 5000).value?.objects[0]?.conditions ?? [];
  return (
    <Fragment>
      {all.map((one) => (
        <p key={one.code} class="wraps" role="group" aria-label="Condition">
          <b class={one.severity === 'critical' ? 'trouble' : 'warn'}>{one.code}</b> {stop(one.cause)}{' '}
          <span class="soft">{one.advice}</span>
        </p>
      ))}
    </Fragment>
  );
}

// Those of apps are in the apps' own rows.
export const Conditions = ({ all }: { all: Condition[] }) => (
  <section aria-label="Conditions">
    <h2>Conditions</h2>
    {all
      .filter((one) => one.kind !== 'app')
      .slice(0, shown_max)
      .map((one) => (
        <ConditionLine key={one.cause} condition={one} />
      ))}
    <p>
      <a class="link" href={to.objects('condition')}>
        All conditions, routes and other objects
      </a>
    </p>
  </section>
);
