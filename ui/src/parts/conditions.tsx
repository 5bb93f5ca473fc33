// What is wrong, and what to do about it.
import { h } from 'preact';
import { Condition } from '../data/shapes';
import { to } from '../route';
import { stop } from '../words';

const shown_max = 5;

export const ConditionLine = ({ condition }: { condition: Condition }) => (
  <p class="wraps">
    <span class={condition.severity === 'critical' ? 'trouble' : ''}>{stop(condition.cause)}</span>{' '}
    <span class="soft">{condition.advice}</span>
  </p>
);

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
