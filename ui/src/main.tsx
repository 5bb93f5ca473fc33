// The console: reads the masters' changes, and shows the view that the address names.
import { Fragment, h, render } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { follow } from './data/feed';
import { need, withEnsembles } from './data/listed';
import { Store } from './data/store';
import { Dialog, Notice } from './parts/dialog';
import { keepFocusIn } from './parts/focus';
import { Elsewhere, Head, stateSaid } from './parts/head';
import { desk, store, useRedraw } from './parts/page';
import { Place, placeOf, tabOf } from './route';
import { Addresses } from './views/addresses';
import { AgentView, Agents } from './views/agents';
import { AppView } from './views/app';
import { Change, NewApp } from './views/change';
import { Coordination } from './views/coordination';
import { Deployment } from './views/deployment';
import { EnsembleView } from './views/ensemble';
import { Found } from './views/found';
import { History } from './views/history';
import { JobView, Jobs } from './views/jobs';
import { Objects } from './views/objects';
import { Overview } from './views/overview';
import { ProjectView } from './views/project';
import { goBack, OwnTerminal, SignIn } from './views/sign_in';
import { TaskView } from './views/task';
import { Volumes } from './views/volumes';
import { You } from './views/you';
import './style/base.css';
import './style/head.css';
import './style/tables.css';
import './style/views.css';
import './style/narrow.css';

function View({ store, place }: { store: Store; place: Place }) {
  // Nothing that is done to a member's app reaches the member.
  const isOfApp = place.view === 'app' || place.view === 'change' || place.view === 'deployment';
  const ensemble = isOfApp && store.rows.apps.get(place.id)?.ensemble;
  if (ensemble) {
    return <EnsembleView name={ensemble} />;
  }
  switch (place.view) {
    case 'ensemble':
      return <EnsembleView name={place.id} />;
    case 'project':
      return <ProjectView store={store} group={place.id} />;
    case 'overview':
      return <Overview store={store} folder={place.folder} />;
    case 'app':
      return <AppView key={place.id} store={store} name={place.id} />;
    case 'change':
      return <Change key={place.id} store={store} name={place.id} />;
    case 'new':
      return <NewApp />;
    case 'volumes':
      return <Volumes store={store} />;
    case 'objects':
      return <Objects key={place.kind} kind={place.kind} />;
    case 'you':
      return <You store={store} />;
    case 'deployment':
      return <Deployment key={place.id} store={store} name={place.id} />;
    case 'task':
      return <TaskView key={place.id} store={store} framework={place.framework} id={place.id} />;
    case 'terminal':
      return <OwnTerminal key={place.id} store={store} code={place.id} />;
    case 'addresses':
      return <Addresses store={store} picked={place.id} />;
    case 'agents':
      return <Agents store={store} />;
    case 'agent':
      return <AgentView key={place.id} store={store} id={place.id} />;
    case 'coordination':
      return <Coordination store={store} path={place.path} />;
    case 'jobs':
      return <Jobs store={store} />;
    case 'job':
      return <JobView key={place.id} store={store} id={place.id} />;
    case 'history':
      return <History store={store} text={place.text} half={place.half} />;
  }
}

const titleOf = (place: Place) =>
  ('id' in place && place.id) || (place.view === 'coordination' ? place.path : place.view);

// Seen among other tabs: what is not as wanted comes first.
function titled(title: string, troubled: number): string {
  const parts = [troubled > 0 ? `${troubled} unhealthy` : '', title === 'overview' ? '' : title, 'Synod'];
  return parts.filter(Boolean).join(' · ');
}

// Names in the order in which they are read; j and k go through them.
function step(by: 1 | -1): void {
  const rows = [...document.querySelectorAll<HTMLElement>('main .item')].filter((row) => !row.closest('[hidden]'));
  const at = rows.findIndex((row) => row.contains(document.activeElement));
  const next = rows[at < 0 ? (by > 0 ? 0 : rows.length - 1) : at + by];
  next?.querySelector<HTMLElement>('.name, a, button')?.focus();
}

function keys(event: KeyboardEvent, find: (text: string) => void): void {
  const target = event.target as HTMLElement;
  const input = document.getElementById('find');
  if (desk.question || event.ctrlKey || event.metaKey || event.altKey) {
    return;
  }
  if (event.key === 'Escape' && (target === input || !target.matches('input, textarea'))) {
    find('');
    input?.blur();
  } else if (target === input && event.key === 'ArrowDown') {
    step(1);
  } else if (target === input && event.key === 'Enter') {
    document.querySelector<HTMLElement>('main .found a')?.click();
  } else if (target.matches('input, select, textarea')) {
    return;
  } else if (event.key === '/') {
    event.preventDefault();
    input?.focus();
  } else if (event.key === 'j' || event.key === 'k') {
    step(event.key === 'j' ? 1 : -1);
  }
}

function Console() {
  const redraw = useRedraw();
  const [hash, setHash] = useState(location.hash);
  const [text, setText] = useState('');
  const place = placeOf(hash);
  useEffect(() => {
    const moved = () => {
      setText('');
      setHash(location.hash);
    };
    const typed = (event: KeyboardEvent) => keys(event, setText);
    const leave = store.subscribe(redraw);
    desk.listener = redraw;
    // Ages go on without news.
    const timer = setInterval(() => document.hidden || redraw(), 1000);
    addEventListener('hashchange', moved);
    addEventListener('keydown', typed);
    // Which words have room on the lanes depends on the width.
    addEventListener('resize', redraw);
    return () => {
      leave();
      clearInterval(timer);
      removeEventListener('hashchange', moved);
      removeEventListener('keydown', typed);
      removeEventListener('resize', redraw);
    };
  }, []);
  const title = titleOf(place);
  const first = useRef(true);
  // At once: a key that is pressed right after shall find the focus there.
  useLayoutEffect(() => {
    // Whoever goes by keys or ear begins at the new content.
    if (!first.current) {
      document.querySelector('main')?.focus({ preventScroll: true });
    }
    first.current = false;
    scrollTo(0, 0);
  }, [title]);
  const troubled = withEnsembles([...store.rows.apps.values()], []).filter((app) => need(app) === 0).length;
  useLayoutEffect(() => {
    document.title = titled(title, troubled);
  }, [title, troubled]);
  const state = stateSaid(store, Date.now());
  return (
    <Fragment>
      <a
        class="skip"
        href="#main"
        onClick={(event) => {
          event.preventDefault();
          document.querySelector('main')?.focus();
        }}
      >
        Skip to content
      </a>
      <Head store={store} tab={tabOf(place)} text={text} find={setText} />
      <div id="state" role="status">
        {state}
        {state && <Elsewhere store={store} />}
      </div>
      <main id="main" tabIndex={-1} aria-busy={store.line === 'loading'}>
        {store.signIn && <SignIn store={store} />}
        {!store.signIn && store.heardAt > 0 && text && <Found store={store} text={text} />}
        {/* Hidden and not gone: what was typed outlives a search, and a log-in that has ended. */}
        <div hidden={store.signIn !== '' || text !== ''}>{store.heardAt > 0 && <View store={store} place={place} />}</div>
      </main>
      <footer>
        <span>
          Keys: <kbd>/</kbd> search, <kbd>j</kbd> <kbd>k</kbd> next and previous, <kbd>Enter</kbd> open, <kbd>Esc</kbd>{' '}
          clear
        </span>
      </footer>
      {!store.signIn && <Notice />}
      {!store.signIn && desk.question && <Dialog key={desk.question.title} question={desk.question} />}
    </Fragment>
  );
}

goBack();
render(<Console />, document.getElementById('page')!);
keepFocusIn(document.getElementById('page')!);
void follow(store);
