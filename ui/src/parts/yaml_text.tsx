// A definition as YAML. The app scheduler converts it, with the parser that `synod apply` uses.
import { h } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { act, inWords } from '../data/ask';
import { Definition } from '../data/draft';

const read_after_ms = 250;

interface Forms {
  yaml: string;
  json: Definition;
}

const convert = async (given: Partial<Forms>): Promise<Forms> =>
  JSON.parse(await act('POST', '/synod/v1/plan/convert', given)) as Forms;

interface Props {
  draft: Definition;
  set: (draft: Definition) => void;
  // True while the draft is not what the text says: it must not be applied then.
  setUnread: (unread: boolean) => void;
}

export function YamlText({ draft, set, setUnread }: Props) {
  const [written, setWritten] = useState<string | null>(null);
  const [typed, setTyped] = useState<string | null>(null);
  const [wrong, setWrong] = useState('');
  useEffect(() => {
    convert({ json: draft }).then(
      ({ yaml }) => setWritten(yaml),
      (error) => setWrong(`YAML is not available: ${inWords(error)}`),
    );
    return () => setUnread(false);
  }, []);
  useEffect(() => {
    if (typed === null) {
      return undefined;
    }
    let over = false;
    const take = ({ json }: Forms) => {
      set(json);
      setWrong('');
      setUnread(false);
    };
    const timer = setTimeout(() => {
      convert({ yaml: typed }).then(
        (forms) => over || take(forms),
        (error) => over || setWrong(`Cannot read the YAML: ${inWords(error)}`),
      );
    }, read_after_ms);
    return () => {
      over = true;
      clearTimeout(timer);
    };
  }, [typed]);
  const type = (text: string) => {
    setUnread(true);
    setTyped(text);
  };
  return (
    <div class="pad">
      {written !== null && (
        <textarea
          rows={20}
          aria-label="Definition"
          spellcheck={false}
          value={typed ?? written}
          onInput={(event) => type(event.currentTarget.value)}
        />
      )}
      <p class={wrong ? 'trouble' : 'soft'} role="status">
        {wrong || 'Fields that you remove are reset to their defaults, as the preview shows. Comments are not stored.'}
      </p>
    </div>
  );
}
