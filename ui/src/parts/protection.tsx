// What keeps a stateful app through the loss of a node, as an entry of its specification.
import { Fragment, h } from 'preact';
import { age, capital } from '../words';
import { useAsked } from './page';

interface Backups {
  apps?: { id: string; last_backup_at_ms: number | null; problem: string }[];
}

export function Protection({ name, text }: { name: string; text: string }) {
  const asked = useAsked<Backups>('/synod/v1/backups', 0, 60000);
  const backup = asked.value?.apps?.find((one) => one.id === `/${name}`);
  const at = backup?.last_backup_at_ms;
  // Only a cluster of `synod join` has that route. A standby master relays it, and redirects unknown ones.
  const isKnown = asked.value !== null || asked.status === 404 || asked.status === 307;
  return (
    <Fragment>
      <dt>Protection</dt>
      <dd>
        <div>{capital(text)}.</div>
        {isKnown && (
          <div class={backup?.problem ? 'warn' : ''}>
            {at ? `Last backup ${age(Math.max(Date.now() - at, 0))} ago.` : 'No scheduled backup.'}
          </div>
        )}
      </dd>
    </Fragment>
  );
}
