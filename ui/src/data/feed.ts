// Keeps the Store as the masters see the cluster: reads their stream of changes, and begins again where it ended.
import { ask, inWords, Refused } from './ask';
import { listen, pause, untilSeen } from './events';
import { Change, Me } from './shapes';
import { Store } from './store';

const sign_in_retry_ms = 1000;
const me_every_ms = 15_000;

const stream = (store: Store) =>
  listen(`/synod/v1/changes?since=${encodeURIComponent(store.number)}`, new AbortController(), ({ data }) => {
    store.signIn = '';
    store.apply(JSON.parse(data) as Change);
  });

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
  } catch {
    // The last answer stands: the masters refuse by themselves what is not allowed.
  }
}

export async function follow(store: Store): Promise<never> {
  setInterval(() => void whoAmI(store).then(() => store.tell()), me_every_ms);
  for (let tries = 0; ; ++tries) {
    await untilSeen();
    const before = store.number;
    try {
      void whoAmI(store).then(() => store.tell());
      await stream(store);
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
        await pause(sign_in_retry_ms);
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
