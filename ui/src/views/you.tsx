// Who the cluster takes the viewer for, what they may do where, and who may do more.
import { Fragment, h } from 'preact';
import { areOn, Granted, namesSaid, rights, whoMayPath } from '../data/rights';
import { Store } from '../data/store';
import { Hand, Name, Waiting } from '../parts/marks';
import { useAsked } from '../parts/page';
import { plain, Table } from '../parts/table';
import { to } from '../route';
import { signOut } from './sign_in';

const opens: Record<Granted, string> = {
  see: 'see names and states',
  read: 'read definitions and logs',
  change: 'change apps, jobs and secrets',
  enter: 'change, and open a terminal',
  own: 'do everything, and grant permissions',
};

function Others({ place, has }: { place: string; has: Granted }) {
  // What one asks others for is a change, or more.
  const next = rights[Math.max(rights.indexOf(has) + 1, rights.indexOf('change'))] as Granted | undefined;
  const who = useAsked<{ who: string[] }>(next ? whoMayPath(next, place) : '').value?.who;
  return <span>{who?.length ? `${namesSaid(who)} may ${next ?? ''} it` : '-'}</span>;
}

export function You({ store }: { store: Store }) {
  const who = store.me?.who;
  if (!who || !areOn(store.me)) {
    return (
      <Fragment>
        <h1>Account</h1>
        {store.me ? (
          <p>Access control is off, so no login is required.</p>
        ) : (
          <Waiting what="your account" trouble="" />
        )}
      </Fragment>
    );
  }
  const signedIn = who.proof.startsWith('the page');
  return (
    <div class="stack">
      <div class="title">
        <div>
          <h1>You are {who.name || 'not signed in'}</h1>
          <div class="soft">
            {who.proof && (signedIn ? 'You signed in through the web console. ' : `Authenticated by: ${who.proof}. `)}
            {who.groups.length > 0 && `You are in ${namesSaid(who.groups.map((group) => `@${group}`))}.`}
          </div>
        </div>
        {signedIn && (
          <button type="button" onClick={() => void signOut()}>
            Sign out
          </button>
        )}
      </div>
      <section>
        <h2>
          Your permissions <small>a permission applies to its path and everything below it</small>
        </h2>
        <Table
          label="Your permissions"
          class="keys"
          columns={[{ head: 'Path', width: '24%' }, { head: 'Permission' }, { head: 'Others', hide: true }]}
          rows={plain(who.places ?? [], (one) => one.place)}
          stamp={() => ''}
          cells={({ place, right }) => [
            <Name href={to.folder(place.split('/')[1])}>{place}</Name>,
            opens[right],
            <Others place={place} has={right} />,
          ]}
        />
        <p class="soft">A dashed button needs a permission that you lack. Press it to see who has that permission.</p>
      </section>
      <Hand>synod whoami</Hand>
    </div>
  );
}
