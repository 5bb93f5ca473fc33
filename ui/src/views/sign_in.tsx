// In place of a view that this browser may not see: who is it? What stood in the address stays, and is shown next.
import { h } from 'preact';
import { useState } from 'preact/hooks';
import { act, inWords } from '../data/ask';
import { Store } from '../data/store';
import { stop } from '../words';

export const signOut = () => act('DELETE', '/synod/v1/login').then(() => location.reload());

// A provider leads back to the page, not to the place in it.
const placeBefore = 'synod-place';
const keepPlace = () => sessionStorage.setItem(placeBefore, location.hash);
export function goBack(): void {
  const before = sessionStorage.getItem(placeBefore);
  sessionStorage.removeItem(placeBefore);
  if (before && !location.hash) {
    location.hash = before;
  }
}

// `synod login --page` asks who sits there.
export function OwnTerminal({ store, code }: { store: Store; code: string }) {
  const [done, setDone] = useState('');
  const name = store.me?.who?.name;
  const send = () =>
    act('POST', `/synod/v1/terminals/${encodeURIComponent(code)}`, {}).then(
      () => setDone(`The terminal is logged in as ${name}.`),
      (error) => setDone(stop(inWords(error))),
    );
  return (
    <div class="sign-in">
      <h1>Is this your terminal?</h1>
      <p>
        It shows <strong>{code}</strong>. Whoever uses it can do everything that {name || 'you'} can, for up to twelve hours. If you did not run <code>synod login --page</code> just now, leave this page.
      </p>
      <p role="status">{done}</p>
      {!done && (
        <button class="go" onClick={() => void send()}>
          Yes, log it in
        </button>
      )}
    </div>
  );
}

export function SignIn({ store }: { store: Store }) {
  const [trouble, setTrouble] = useState('');
  const [busy, setBusy] = useState(false);
  const send = async (event: Event) => {
    event.preventDefault();
    const form = new FormData(event.target as HTMLFormElement);
    setBusy(true);
    try {
      await act('POST', '/synod/v1/login', { name: form.get('name'), password: form.get('password') });
      store.signIn = '';
      setTrouble('');
      store.tell();
    } catch (error) {
      setTrouble(stop(inWords(error)));
    }
    setBusy(false);
  };
  return (
    <form class="sign-in" aria-labelledby="sign-in" onSubmit={(event) => void send(event)}>
      <h1 id="sign-in">Sign in</h1>
      <p>{stop(store.signIn)}</p>
      {store.me?.provider && (
        <p>
          <a class="go" href="/synod/v1/login" onClick={keepPlace}>
            Sign in with single sign-on (OIDC)
          </a>
        </p>
      )}
      <label>
        Name
        <input name="name" autocomplete="username" required />
      </label>
      <label>
        Password or token
        <input name="password" type="password" autocomplete="current-password" required />
      </label>
      <p class="soft">
        <code>synod token new NAME</code> creates a token. You stay signed in for twelve hours.
      </p>
      <p role="alert">{trouble}</p>
      <button class="go" disabled={busy}>
        Sign in
      </button>
    </form>
  );
}
