// One question before what cannot be taken back, or what needs a value; and the notice of what was done.
import { Fragment, h } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { inWords } from '../data/ask';
import { desk, Field, isRepeated, Preview, Question } from './page';

const preview_after_ms = 250;

function Input({ field, value, set }: { field: Field; value: string; set: (value: string) => void }) {
  const input = (event: Event) => set((event.target as HTMLInputElement).value);
  const hint = field.hint?.(value);
  return (
    <label class="field">
      <span>{field.label}</span>
      {field.kind === 'area' ? (
        <textarea name={field.name} rows={14} spellcheck={false} value={value} onInput={input} />
      ) : field.kind === 'number' ? (
        <input
          name={field.name}
          type="number"
          min={field.min}
          step={field.step}
          required
          value={value}
          onInput={input}
        />
      ) : field.kind === 'secret' ? (
        <input name={field.name} type="password" autocomplete="new-password" required value={value} onInput={input} />
      ) : (
        <input name={field.name} type="text" required={!field.optional} value={value} onInput={input} />
      )}
      {hint && <small>{hint}</small>}
    </label>
  );
}

// Asked for once typing pauses; what cannot be told is left out.
function usePreview(question: Question, values: Record<string, string>): string | Preview {
  const [text, setText] = useState<string | Preview>('');
  useEffect(() => {
    let over = false;
    const timer = setTimeout(() => {
      question.preview?.(values).then(
        (told) => over || setText(told),
        (error) => over || setText(inWords(error)),
      );
    }, preview_after_ms);
    return () => {
      over = true;
      clearTimeout(timer);
    };
  }, [question, values]);
  return text;
}

function Follows({ preview }: { preview: string | Preview }) {
  if (typeof preview === 'string') {
    return (
      <p class="soft" role="status">
        {preview}
      </p>
    );
  }
  return (
    <div class="follows" role="status">
      <h3>Changes</h3>
      <ul aria-label="Changes">
        {preview.differs.length === 0 && <li>None.</li>}
        {preview.differs.map(({ field, before, after }) => (
          <li>
            <span class="mono">{field}</span> {before && <del>{before}</del>} {after && <ins>{after}</ins>}
          </li>
        ))}
      </ul>
      <h3>Effects</h3>
      <ul aria-label="Effects">
        {preview.follows.map((sentence) => (
          <li>{sentence}</li>
        ))}
      </ul>
    </div>
  );
}

// What was typed outlives the dialog, which goes while a log-in has ended.
const typed = new WeakMap<Question, Record<string, string>>();

export function Dialog({ question }: { question: Question }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const leave = useRef<HTMLButtonElement>(null);
  const first = Object.fromEntries((question.fields ?? []).map((field) => [field.name, field.value]));
  const [values, setValues] = useState(typed.get(question) ?? first);
  typed.set(question, values);
  const hasText = question.fields?.some((field) => field.kind === 'area' && values[field.name] !== field.value);
  const [state, setState] = useState({ busy: false, trouble: '' });
  // At once: what is typed right after the click shall arrive in it.
  useLayoutEffect(() => {
    const before = document.activeElement as HTMLElement | null;
    dialog.current?.showModal();
    // What changes nothing is at hand where something would be lost.
    if (question.danger && !question.fields?.length) {
      leave.current?.focus();
    }
    // The page is inert until the dialog has gone.
    return () => queueMicrotask(() => before?.focus?.());
  }, []);
  const preview = usePreview(question, values);
  const other = question.other;
  const run = async (event: Event) => {
    event.preventDefault();
    setState({ busy: true, trouble: '' });
    try {
      const done = await question.run(values);
      desk.question = null;
      desk.say(done);
    } catch (error) {
      setState({ busy: false, trouble: inWords(error) });
    }
  };
  return (
    <dialog
      ref={dialog}
      class={question.fields?.some((f) => f.kind === 'area') ? 'wide' : ''}
      aria-labelledby="ask-what"
      onClose={() => desk.ask(null)}
      // Only Cancel discards an edited text.
      onKeyDown={(event) => event.key === 'Escape' && hasText && event.preventDefault()}
    >
      <form onSubmit={(event) => void run(event)}>
        <h2 id="ask-what">{question.title}</h2>
        <p>{question.text}</p>
        {question.fields?.map((field) => (
          <Input
            field={field}
            value={values[field.name]}
            set={(value) => setValues((old) => ({ ...old, [field.name]: value }))}
          />
        ))}
        {preview && <Follows preview={preview} />}
        {state.trouble && (
          <p class="trouble" role="alert">
            {state.trouble}
          </p>
        )}
        <div class="acts">
          <button type="submit" class={question.danger ? 'go danger' : 'go'} disabled={state.busy}>
            {question.go}
          </button>
          <button ref={leave} type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          {other && (
            <button type="button" class="link" onClick={() => desk.ask(other.question())}>
              {other.label}
            </button>
          )}
        </div>
      </form>
    </dialog>
  );
}

// What went well is said for so long; the way back stays with what was changed.
const said_for_ms = 20_000;

export function Notice() {
  const notice = desk.notice;
  const offer = notice?.offer;
  useEffect(() => {
    const timer = notice && !notice.bad ? setTimeout(() => desk.say(null), said_for_ms) : 0;
    return () => clearTimeout(timer);
  }, [notice]);
  return (
    <div id="notice" role="status" class={notice?.bad ? 'bad' : ''}>
      {notice && (
        <Fragment>
          <span>{notice.text}</span>
          {offer && (
            <button type="button" onClick={(event) => isRepeated(event) || void desk.run(offer.label, offer.run)}>
              {offer.label}
            </button>
          )}
          <button type="button" class="link" onClick={() => desk.say(null)}>
            Close
          </button>
        </Fragment>
      )}
    </div>
  );
}
