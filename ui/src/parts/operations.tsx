// The drains, removals, volume operations and changes of ensembles that are under way.
import { h } from 'preact';
import { to } from '../route';
import { capital } from '../words';
import { useAsked } from './page';

interface Operation {
  id: string;
  kind: string;
  target: string;
  by: string;
  step: string;
  waits_for: string;
  state: 'running' | 'succeeded' | 'failed';
}

// `targets`: only those of the object that has these names.
export function Operations({ targets }: { targets?: string[] }) {
  const all = useAsked<{ operations: Operation[] }>('/synod/v1/operations', 0, 3000).value?.operations ?? [];
  const running = all.filter((one) => one.state === 'running' && (targets?.includes(one.target) ?? true));
  if (running.length === 0) {
    return null;
  }
  return (
    <section aria-label="Operations">
      <h2>
        <a class="link" href={to.objects('operation')}>
          Operations
        </a>
      </h2>
      {running.map((one) => (
        <p key={`${one.kind} ${one.id}`} class="wraps">
          {capital(one.kind)} of <b>{one.target}</b>
          {one.by && ` by ${one.by}`}: <span class="soft">{one.waits_for || one.step.replace(/_/g, ' ')}</span>
        </p>
      ))}
    </section>
  );
}
