// Keeps the Store as the masters see the cluster: reads their stream of changes, and begins again where it ended.
import { ask, inWords, Refused, wordsOf } from './ask';
import { listen, pause, untilSeen } from './events';
import { changeOf, View } from './polled';
import { Change, Job, Me, WholeApp } from './shapes';
import { Store } from './store';

const polls_every_ms = 1000;
const me_every_ms = 15_000;

const stream = (store: Store) =>
  listen(`/synod/v1/changes?since=${encodeURIComponent(store.number)}`, new AbortController(), ({ data }) => {
    store.signIn = '';
    store.apply(JSON.parse(data) as Change);
  });

// Masters of an earlier release have no stream, and send others to the one that leads.
const isOlder = (error: unknown) => error instanceof Refused && [307, 404].includes(error.status);

// Their whole view is asked for every second.
async function poll(store: Store): Promise<void> {
  for (;;) {
    const response = await fetch('/synod/v1/cluster', { cache: 'no-store' });
    if (!response.ok) {
      throw new Refused(response.status, wordsOf(await response.text(), response.status));
    }
    const view = (await response.json()) as View;
    const services = await ask<{ apps: WholeApp[] }>('/synod/v1/services').catch(() => null);
    const jobs = await ask<{ jobs: Job[] }>('/synod/v1/jobs').catch(() => null);
    store.apply(changeOf(view, services?.apps ?? null, jobs?.jobs ?? []));
    await pause(polls_every_ms);
    await untilSeen();
  }
}

// Who was signed in last.
let viewer = '';

async function whoAmI(store: Store): Promise<void> {
  try {
    const me = await ask<Me>('/synod/v1/me');
    const name = me.who?.name || viewer;
    // All that the page holds was told to, or typed by, somebody else.
    if (viewer && name !== viewer) {
      location.reload();
      return;
    }
    store.me = me;
    viewer = name;
  } catch (error) {
    // They refuse by themselves what is not allowed.
    store.me = isOlder(error) ? null : store.me;
  }
}

export async function follow(store: Store): Promise<never> {
  setInterval(() => void whoAmI(store).then(() => store.tell()), me_every_ms);
  for (let tries = 0; ; ++tries) {
    await untilSeen();
    const before = store.number;
    try {
      void whoAmI(store).then(() => store.tell());
      await stream(store).catch((error) => {
        if (isOlder(error)) {
          return poll(store);
        }
        throw error;
      });
    } catch (error) {
      if (document.hidden) {
        continue;
      }
      // Only where rights are on can signing in help.
      const stranger =
        error instanceof Refused && (error.status === 401 || (error.status === 403 && store.me?.who?.rights === 'on'));
      if (stranger) {
        store.signIn = inWords(error);
        store.tell();
        await pause(polls_every_ms);
        continue;
      }
      // 502 and 503 come from a master that lives: none leads, or the one that did has just gone.
      const answered = error instanceof Refused;
      store.put(answered ? 'changing' : 'silent', inWords(error));
    }
    tries = store.number === before ? tries : 0;
    await pause(Math.min(100 * 2 ** tries, 1000));
  }
}
