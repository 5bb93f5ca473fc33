// An app is changed, or made: its fields or all of it as text on one side, what differs and what follows on the other.
import { ComponentChildren, Fragment, h } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ask, inWords, pathOf } from '../data/ask';
import { Definition, merged, Merged, same, withField } from '../data/draft';
import { placeOfApp } from '../data/rights';
import { App, WholeApp } from '../data/shapes';
import { Store } from '../data/store';
import { definitionOf, example, send, start } from '../definitions';
import { Crumb, Waiting } from '../parts/marks';
import { DefinitionText } from '../parts/definition_text';
import { FieldsOf } from '../parts/fields';
import { desk, useAsked, whoSaid, whyNot } from '../parts/page';
import { refuse } from '../parts/refusal';
import { Tabs } from '../parts/tabs';
import { Outcome, outcomeOf } from '../plan';
import { goOn, to } from '../route';
import { lastOf, when } from '../words';

const look_after_ms = 250;

// What would come of the draft, asked for once typing pauses. The last answer stays until the next.
function useOutcome(name: string, draft: Definition, app: WholeApp | undefined): Outcome | null {
  const [told, setTold] = useState<Outcome | null>(null);
  useEffect(() => {
    let over = false;
    const timer = setTimeout(() => {
      void outcomeOf(name, draft, app).then((outcome) => over || setTold(outcome));
    }, look_after_ms);
    return () => {
      over = true;
      clearTimeout(timer);
    };
  }, [name, draft]);
  return told;
}

function Differs({ outcome, isNew }: { outcome: Outcome | null; isNew: boolean }) {
  const differs = outcome?.differs ?? [];
  return (
    <section>
      <h2>{isNew ? 'Preview' : 'Changes'}</h2>
      <ul class="differs sheet" aria-label={isNew ? 'Preview' : 'Changes'}>
        {differs.length === 0 && <li>{outcome ? 'None.' : 'Loading …'}</li>}
        {differs.map(({ field, before, after }) => (
          <li>
            <span>{field}</span>
            <span>
              {before && <del>{before}</del>} {after ? <ins>{after}</ins> : 'removed'}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}

interface Side {
  isNew: boolean;
  outcome: Outcome | null;
  leave: string;
  // The app's place; a new one has none yet.
  at?: string;
  go: () => Promise<void>;
  // The editor holds text that the draft does not have yet.
  unread: boolean;
  children?: ComponentChildren;
}

function Comes({ isNew, outcome, leave, at, go, unread, children }: Side) {
  const [state, setState] = useState({ busy: false, trouble: '' });
  const not = whyNot('change_apps', at);
  const press = () => {
    if (not) {
      void refuse(isNew ? 'New app' : 'Edit', 'change_apps', at);
      return;
    }
    if (!outcome?.go) {
      desk.say({ text: 'No changes', bad: true });
      return;
    }
    setState({ busy: true, trouble: '' });
    go().then(
      () => setState({ busy: false, trouble: '' }),
      (error) => setState({ busy: false, trouble: inWords(error) }),
    );
  };
  return (
    <section class="stack" aria-label="Plan">
      {children}
      <Differs outcome={outcome} isNew={isNew} />
      <section>
        <h2>Effects</h2>
        <ul class="follows" aria-label="Effects" aria-live="polite">
          {outcome?.follows.map((sentence) => <li>{sentence}</li>)}
        </ul>
      </section>
      {(state.trouble || outcome?.refused) && (
        <p class="trouble" role="alert">
          {state.trouble || outcome?.refused}
        </p>
      )}
      <div class="acts">
        <button
          type="button"
          class="go"
          aria-disabled={not || !outcome?.go ? 'true' : undefined}
          title={not || undefined}
          disabled={state.busy || unread}
          onClick={press}
        >
          {outcome?.go || (isNew ? 'Create app' : 'No changes')}
        </button>
        <a class="button" href={leave}>
          Cancel
        </a>
      </div>
    </section>
  );
}

const onlyPath = (path: string[]) => path[path.length - 1];

type Others = { by: string; merge: Merged; take: (path: string[], value: unknown) => void; unread: boolean };

function Quicker({ by, merge, take, unread }: Others) {
  const text = (value: unknown) => (value === undefined ? 'removed' : typeof value === 'string' ? value : JSON.stringify(value));
  return (
    <div class="quicker" role="status">
      <p>
        {by} changed it meanwhile: {merge.quicker.join(', ')}. Your edits are applied on top.
      </p>
      {merge.both.map(({ path, mine, theirs }) => (
        <p>
          You both changed {onlyPath(path)}: yours is <ins>{text(mine)}</ins>, theirs <del>{text(theirs)}</del>{' '}
          <button type="button" class="link" disabled={unread} onClick={() => take(path, theirs)}>
            Use theirs
          </button>
        </p>
      ))}
    </div>
  );
}

// The definition as it is now; and the draft, which stays on top of it whoever else changes the app meanwhile.
function useDraft(name: string, row: App | undefined) {
  const [base, setBase] = useState<Definition | null>(null);
  const [draft, setDraft] = useState<Definition>({});
  const [merge, setMerge] = useState<Merged | null>(null);
  const [trouble, setTrouble] = useState('');
  // Counts the changes of the draft that a typed text knows nothing of.
  const [taken, setTaken] = useState(0);
  const latest = useRef({ base, draft });
  latest.current = { base, draft };
  const read = async () => definitionOf((await ask<{ app: Definition }>(`/v2/apps/${pathOf(name)}`)).app);
  const moveOnto = (now: Definition): Merged => {
    const { base: was, draft: mine } = latest.current;
    const result = was ? merged(was, mine, now) : { draft: now, quicker: [], both: [] };
    if (!same(was, now)) {
      setBase(now);
      setDraft(result.draft);
      setMerge(result);
    }
    return result;
  };
  // An autoscaler changes the count without a new version.
  useEffect(() => {
    let over = false;
    read().then(
      (now) => over || moveOnto(now),
      (error) => setTrouble(inWords(error)),
    );
    return () => {
      over = true;
    };
  }, [name, row?.changed_at_ms, row?.instances]);
  const take = (path: string[], value: unknown) => {
    setDraft(withField(draft, path, value));
    setMerge((old) => old && { ...old, both: old.both.filter((one) => one.path !== path) });
    setTaken(taken + 1);
  };
  // The page may not have heard of the last change yet.
  const current = async () => {
    const result = moveOnto(await read());
    if (result.both.length > 0) {
      throw new Error('Not applied: somebody has just changed the same fields.');
    }
    return result.draft;
  };
  return { base, draft, setDraft, merge, take, taken, current, trouble };
}

interface Sheet {
  now: Definition;
  draft: Definition;
  set: (draft: Definition) => void;
  unread: boolean;
  setUnread: (unread: boolean) => void;
  // The text is written anew when it changes.
  stamp?: number;
}

const Editor = ({ unread, stamp, ...sheet }: Sheet) => (
  <Tabs
    label="Editor"
    locked={unread ? 'Correct the text first' : ''}
    panels={[
      ['Form', () => <FieldsOf {...sheet} />],
      ['YAML', () => <DefinitionText key={stamp} format="YAML" {...sheet} />],
      ['JSON', () => <DefinitionText key={stamp} format="JSON" {...sheet} />],
    ]}
  />
);

export function Change({ store, name }: { store: Store; name: string }) {
  const row = store.rows.apps.get(name);
  const asked = useAsked<{ apps: WholeApp[] }>(`/synod/v1/services?app=${encodeURIComponent(name)}`, row?.changed_at_ms);
  const app = asked.value?.apps.find((one) => one.name === name);
  const { base, draft, setDraft, merge, take, taken, current, trouble } = useDraft(name, row);
  const [unread, setUnread] = useState(false);
  const outcome = useOutcome(name, draft, app);
  const last = app?.versions?.[0];
  const by = last ? `, by ${whoSaid(last.by)} at ${when(last.at_ms, store.now())}` : '';
  const go = async () => {
    desk.say(await send(name, await current()));
    goOn(to.change(name), to.app(name));
  };
  return (
    <Fragment>
      <Crumb name={name} itself />
      <div class="title">
        <h1>
          Edit {lastOf(name)} {row && <span class="soft">v{row.version}{by}</span>}
        </h1>
      </div>
      {!base ? (
        <Waiting what="its definition" trouble={trouble} />
      ) : (
        <div class="cols even">
          <Editor now={base} draft={draft} set={setDraft} stamp={taken} unread={unread} setUnread={setUnread} />
          <Comes isNew={false} outcome={outcome} leave={to.app(name)} at={placeOfApp(name)} go={go} unread={unread}>
            {merge && merge.quicker.length > 0 && (
              <Quicker by={last?.by ? whoSaid(last.by) : 'Somebody'} merge={merge} take={take} unread={unread} />
            )}
          </Comes>
        </div>
      )}
    </Fragment>
  );
}

const nothing: Definition = {};

export function NewApp() {
  const [draft, setDraft] = useState<Definition>(example);
  const [unread, setUnread] = useState(false);
  const outcome = useOutcome('', draft, undefined);
  const go = async () => desk.say(await start(draft));
  return (
    <Fragment>
      <Crumb name="" />
      <div class="title">
        <div>
          <h1>New app</h1>
          <p class="soft">A long-running command or container. Its ports are in $PORT0, $PORT1, …</p>
        </div>
      </div>
      <div class="cols even">
        <Editor now={nothing} draft={draft} set={setDraft} unread={unread} setUnread={setUnread} />
        <Comes isNew outcome={outcome} leave={to.overview} go={go} unread={unread} />
      </div>
    </Fragment>
  );
}
