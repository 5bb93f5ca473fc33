// What tasks print: both streams in one, in the order in which they were written; it follows at its end only.
import { h } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { Wanted } from '../data/lines';
import { plural } from '../words';
import { Source } from './reader';
import { atEnd, Before, Heard, Sheet } from './sheet';

interface Props {
  source: Source;
  // Of the same app, and running: to read them in one.
  others?: Source[];
  // Earlier lives of the same instance, the latest first.
  before?: Before[];
  label: string;
}

export function Output({ source, others, before, label }: Props) {
  const pre = useRef<HTMLPreElement>(null);
  const sheet = useRef<Sheet | null>(null);
  const [wanted, setWanted] = useState<Wanted>({ text: '', errors: false });
  const [together, setTogether] = useState(false);
  const [heard, setHeard] = useState<Heard>({ state: '', shown: 0, all: 0, earlier: false });
  const [unseen, setUnseen] = useState(0);
  const [lives, setLives] = useState(0);
  const all = [source, ...(others ?? [])];
  const several = together && all.length > 1;
  useEffect(() => {
    if (!pre.current) {
      return;
    }
    setUnseen(0);
    setLives(0);
    const mine = new Sheet(pre.current, several ? all : [{ ...source, name: '' }], (told, more) => {
      setHeard(told);
      setUnseen((old) => (more === 0 ? 0 : old + more));
    });
    mine.wanted = wanted;
    sheet.current = mine;
    return () => mine.stop();
  }, [source.agent, source.framework, source.task, several]);
  const want = (change: Partial<Wanted>) => {
    const next = { ...wanted, ...change };
    setWanted(next);
    sheet.current?.want(next);
  };
  const down = () => {
    if (pre.current) {
      pre.current.scrollTop = pre.current.scrollHeight;
    }
    setUnseen(0);
  };
  const life = several ? undefined : before?.[lives];
  const back = () => {
    if (heard.earlier) {
      void sheet.current?.earlier();
    } else if (life) {
      setLives(lives + 1);
      void sheet.current?.include(life);
    }
  };
  const narrowed = wanted.text !== '' || wanted.errors;
  const found = narrowed ? `${heard.shown} of ${plural(heard.all, 'line')}` : plural(heard.all, 'line');
  return (
    <div class="output">
      <div class="bar-of">
        <input
          type="search"
          aria-label="Search the logs"
          placeholder="Search the logs"
          value={wanted.text}
          onInput={(event) => want({ text: event.currentTarget.value })}
        />
        <label>
          <input type="checkbox" checked={wanted.errors} onChange={() => want({ errors: !wanted.errors })} /> stderr only
        </label>
        {all.length > 1 && (
          <label>
            <input type="checkbox" checked={together} onChange={() => setTogether(!together)} /> all {all.length}{' '}
            instances merged
          </label>
        )}
        <span class="soft" role="status">
          {unseen > 0 ? (
            <button type="button" class="link" onClick={down}>
              {plural(unseen, 'new line')}
            </button>
          ) : (
            [found, (heard.state === 'follows' ? 'following' : heard.state) || 'loading …'].join(', ')
          )}
        </span>
      </div>
      {(heard.earlier || life) && (
        <p class="more">
          <button type="button" class="link" onClick={back}>
            Earlier: {heard.earlier ? 'earlier logs' : life?.said}
          </button>
        </p>
      )}
      <pre ref={pre} tabIndex={0} aria-label={label} onScroll={(event) => atEnd(event.currentTarget) && setUnseen(0)} />
      {heard.shown === 0 && ['follows', 'ended'].includes(heard.state) && (
        <p class="nothing">
          {narrowed ? 'No matching lines.' : heard.state === 'ended' ? 'No logs.' : 'No logs yet.'}
        </p>
      )}
    </div>
  );
}
