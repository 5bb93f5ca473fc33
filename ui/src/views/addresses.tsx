// What to type to reach an app, who calls it, and why a name has no address: those where nobody answers first.
import { Fragment, h } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { Addressed, Directory, nameOf, outside, serving, typed, whyNobody } from '../data/addresses';
import { inWords } from '../data/ask';
import { busiest, Calls, fewSaid, peersOf } from '../data/calls';
import { listen, pause, untilSeen } from '../data/events';
import { Store } from '../data/store';
import { WhoCallsWhom } from '../parts/calls';
import { Because, Instances, Name, Waiting } from '../parts/marks';
import { Ranked } from '../parts/order';
import { Asked, desk, useAsked, useRedraw } from '../parts/page';
import { Column, Table } from '../parts/table';
import { RoutesOf } from '../parts/routes';
import { to } from '../route';
import { age, capital, inLetters, stop } from '../words';

const again_after_ms = 1000;
const drawn_after_ms = 200;
const calls_every_ms = 5000;
const path = '/synod/v1/endpoints';
// Of more apps than these, only the calls of the one in the middle are asked for: all pairs would be too many.
const all_calls_max = 200;

const appOf = (one: Addressed) => one.app.slice(1);

// As a stream: asked for again and again, the whole table of many apps would hold the scheduler up.
function useAddresses(): { apps: Addressed[] | undefined; trouble: string } {
  const [directory] = useState(() => new Directory());
  const [trouble, setTrouble] = useState('');
  const redraw = useRedraw();
  useEffect(() => {
    let abort = new AbortController();
    let over = false;
    let timer = 0;
    const draw = () => {
      timer = 0;
      setTrouble('');
      redraw();
    };
    void (async () => {
      for (; !over; await pause(again_after_ms).then(untilSeen)) {
        abort = new AbortController();
        await listen(path, abort, ({ name, data }) => {
          directory.take(name, data);
          // Many changes are drawn together.
          timer ||= window.setTimeout(draw, name === 'change' ? drawn_after_ms : 0);
        }).catch((error) => over || document.hidden || setTrouble(inWords(error)));
      }
    })();
    return () => {
      over = true;
      abort.abort();
      clearTimeout(timer);
    };
  }, []);
  return { apps: directory.rows ? [...directory.rows.values()] : undefined, trouble };
}

// Browsers hand the clipboard to pages by https and on this machine alone: elsewhere the text is marked.
function copy(event: MouseEvent, text: string): void {
  const marked = (event.currentTarget as HTMLElement).parentElement?.querySelector('code');
  if (marked) {
    getSelection()?.selectAllChildren(marked);
  }
  navigator.clipboard?.writeText(text).then(
    () => desk.say({ text: `Copied: ${text}` }),
    () => {},
  );
}

export function Address({ text }: { text: string }) {
  return (
    <span class="address">
      <code>{text}</code>{' '}
      <button type="button" class="link" aria-label={`Copy ${text}`} onClick={(event) => copy(event, text)}>
        Copy
      </button>
    </span>
  );
}

function reasonOf(one: Addressed, store: Store) {
  const why = whyNobody(one);
  const of = store.rows.apps.get(appOf(one))?.why;
  if (!why) {
    return null;
  }
  // The app knows more than its name does.
  return of ? (
    <Because why={of} now={store.now()} />
  ) : (
    <p class="why">
      <b>because</b> {why}.
    </p>
  );
}

function Outside({ app }: { app: Addressed }) {
  const hosts = outside(app);
  return (
    <Fragment>
      {hosts.map((host, at) => (
        <Fragment>
          {at > 0 && ', '}
          {host.includes('*') ? (
            host
          ) : (
            <a class="link" href={`//${host}`} rel="noreferrer">
              {host}
            </a>
          )}
        </Fragment>
      ))}
    </Fragment>
  );
}

function counts(app: Addressed): Record<string, number> {
  const of = (state: string) => app.instances.filter((one) => one.state === state).length;
  return { healthy: of('healthy'), starting: of('starting'), stopping: of('draining'), failed: of('unhealthy') };
}

function Answers({ app }: { app: Addressed }) {
  const [some, all] = [serving(app).length, app.instances.length];
  return <Instances counts={counts(app)} text={some === all ? String(all) : `${some} of ${all}`} />;
}

function Middle({ app }: { app: Addressed }) {
  return (
    <Fragment>
      <h2>
        <a class="link" href={to.app(appOf(app))}>
          {appOf(app)}
        </a>
      </h2>
      <dl>
        <dt>internal</dt>
        <dd>
          <Address text={typed(app)} />
        </dd>
        {outside(app).length > 0 && (
          <Fragment>
            <dt>external</dt>
            <dd>
              <Outside app={app} />
            </dd>
          </Fragment>
        )}
        <RoutesOf app={appOf(app)} term="route" />
        <dt>ready</dt>
        <dd>
          <Answers app={app} />
        </dd>
      </dl>
    </Fragment>
  );
}

function noteOf(asked: Asked<Calls>, counted: Calls | null): string {
  if (counted) {
    return (
      `Requests of the last ${age(counted.seconds * 1000)} through an app’s virtual IP, ` +
      'the ingress, or xDS load balancing (gRPC, Envoy). Requests sent directly to an instance are not counted.'
    );
  }
  if (!asked.trouble) {
    return 'Loading traffic metrics …';
  }
  const why = asked.status === 404 ? 'this release of the servers has no traffic metrics' : asked.trouble;
  return stop(`Traffic metrics are unavailable, because ${why}`);
}

function headingOf(apps: Addressed[]): string {
  const answer = apps.filter((app) => !whyNobody(app)).length;
  const all = answer === 1 ? 'it is ready' : 'all are ready';
  const some = answer === apps.length ? all : `${inLetters(answer)} ${answer === 1 ? 'answers' : 'answer'}`;
  return apps.length === 0
    ? 'No services yet'
    : `${capital(inLetters(apps.length))} ${apps.length === 1 ? 'app' : 'apps'} in service discovery, ${some}`;
}

export function Addresses({ store, picked }: { store: Store; picked: string }) {
  const { apps, trouble } = useAddresses();
  const whole = store.rows.apps.size <= all_calls_max;
  // Until somebody picks one: the busiest at the first look. It stays, so that nothing jumps while one reads.
  const first = useRef<string | null>(null);
  const find = (name: string | null) => apps?.find((app) => appOf(app) === name);
  const middleOf = () => (picked ? find(picked) : (find(first.current) ?? apps?.[0]));
  const one = middleOf();
  const query = whole ? '' : one && `?app=${encodeURIComponent(appOf(one))}`;
  const calls = useAsked<Calls>(query === undefined ? '' : `/synod/v1/calls${query}`, 0, calls_every_ms);
  // Numbers that nobody renews are not those of the last minute.
  const counted = calls.trouble ? null : calls.value;
  if (whole && counted) {
    first.current ??= busiest(counted.calls).slice(1);
  }
  if (!apps) {
    return (
      <Fragment>
        <h1>Services</h1>
        <Waiting what="services" trouble={trouble} />
      </Fragment>
    );
  }
  const middle = middleOf();
  const callers = peersOf(counted?.calls ?? [], 'to');
  const none = counted ? 'no known callers' : 'unknown';
  const callersSaid = (app: Addressed) => fewSaid(callers.get(app.app) ?? []);
  const columns: Column<Addressed>[] = [
    { head: 'App', value: appOf, width: '24%' },
    { head: 'Address', value: nameOf },
    { head: 'Ready', value: (app) => serving(app).length, width: '150px' },
    ...(whole ? [{ head: 'Called by', width: '24%', hide: true }] : []),
  ];
  const rows = apps.map(
    (row): Ranked<Addressed> => ({ key: row.app, group: whyNobody(row) ? 0 : 1, name: appOf(row), row }),
  );
  return (
    <Fragment>
      <div class="title">
        <div>
          <h1>{headingOf(apps)}</h1>
          <div class="soft">
            In every task, a service name resolves to the healthy instances of its app.{' '}
            {apps.length === 0 && (
              <Fragment>
                Run <code>synod run --name web --port 8080 -- COMMAND</code>.
              </Fragment>
            )}
          </div>
          {trouble && <p class="trouble">{stop(`These addresses may be stale, because ${trouble}`)}</p>}
          {picked && !middle && <p>No app that you can see is named {picked}.</p>}
        </div>
      </div>
      {middle && (
        <WhoCallsWhom
          key={middle.app}
          callers={callers.get(middle.app) ?? []}
          called={peersOf(counted?.calls ?? [], 'from').get(middle.app) ?? []}
          none={none}
          note={noteOf(calls, counted)}
        >
          <Middle app={middle} />
        </WhoCallsWhom>
      )}
      {apps.length > 0 && (
        <Table
          label="Services"
          class="addresses"
          columns={columns}
          rows={rows}
          groups={['No ready instances', 'Ready']}
          current={middle?.app}
          stamp={(app) => `${whole} ${callersSaid(app) || none} ${store.rows.apps.get(appOf(app))?.why?.text ?? ''}`}
          cells={(app) => [
            <Name href={to.address(appOf(app))}>{appOf(app)}</Name>,
            <Fragment>
              <Address text={typed(app)} />
              <div>
                <Outside app={app} />
              </div>
            </Fragment>,
            <Answers app={app} />,
            ...(whole ? [callersSaid(app) || <span class="soft">{none}</span>] : []),
          ]}
          because={(app) => reasonOf(app, store)}
        />
      )}
    </Fragment>
  );
}
