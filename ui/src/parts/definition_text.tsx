// A definition as JSON or YAML. The app scheduler converts YAML, with the parser that `synod apply` uses.
import { h } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { act, inWords } from '../data/ask';
import { Definition, merged } from '../data/draft';
import { parsed } from '../definitions';

interface Forms {
  yaml: string;
  json: Definition;
}

const convert = async (given: Partial<Forms>): Promise<Forms> =>
  JSON.parse(await act('POST', '/synod/v1/plan/convert', given)) as Forms;

const formats = {
  JSON: {
    write: async (draft: Definition) => JSON.stringify(draft, null, 2),
    read: async (text: string) => text,
    read_after_ms: 0,
    note: '',
  },
  YAML: {
    write: async (draft: Definition) => (await convert({ json: draft })).yaml,
    read: async (text: string) => JSON.stringify((await convert({ yaml: text })).json),
    read_after_ms: 250,
    note: ' Comments are not stored.',
  },
};

interface Props {
  format: keyof typeof formats;
  // As the scheduler has it now.
  now: Definition;
  draft: Definition;
  set: (draft: Definition) => void;
  // True while the draft is not what the text says: it must be neither applied nor left then.
  setUnread: (unread: boolean) => void;
}

export function DefinitionText({ format, now, draft, set, setUnread }: Props) {
  const { write, read, read_after_ms, note } = formats[format];
  // `origin`: what the app was when the text was written. Only the differences from that are edits.
  const [written, setWritten] = useState<{ text: string; origin: Definition } | null>(null);
  const [typed, setTyped] = useState<string | null>(null);
  const [wrong, setWrong] = useState('');
  const latest = useRef({ now, typed });
  latest.current = { now, typed };
  useEffect(() => {
    const isDue = () => latest.current.typed === null && latest.current.now === now;
    if (isDue()) {
      write(draft).then(
        (text) => isDue() && setWritten({ text, origin: now }),
        (error) => setWrong(`${format} is not available: ${inWords(error)}`),
      );
    }
  }, [now, typed === null]);
  useEffect(() => {
    if (typed === null || !written) {
      return undefined;
    }
    const take = async () => {
      const mine = parsed(await read(typed));
      if (latest.current.typed === typed) {
        set(merged(written.origin, mine, latest.current.now).draft);
        setWrong('');
        setUnread(false);
      }
    };
    const fail = (error: unknown) => latest.current.typed === typed && setWrong(inWords(error));
    const timer = setTimeout(() => void take().catch(fail), read_after_ms);
    return () => clearTimeout(timer);
  }, [typed]);
  const type = (text: string | null) => {
    latest.current.typed = text;
    setTyped(text);
    setUnread(text !== null);
    setWrong(text === null ? '' : wrong);
  };
  return (
    <div class="pad">
      {written && (
        <textarea
          rows={20}
          aria-label="Definition"
          spellcheck={false}
          value={typed ?? written.text}
          onInput={(event) => type(event.currentTarget.value)}
        />
      )}
      <p class={wrong ? 'trouble' : 'soft'} role="status">
        {wrong || `Fields that you remove are reset to their defaults, as the preview shows.${note}`}{' '}
        {wrong && typed !== null && (
          <button type="button" class="link" onClick={() => type(null)}>
            Go back to the last valid text
          </button>
        )}
      </p>
    </div>
  );
}
