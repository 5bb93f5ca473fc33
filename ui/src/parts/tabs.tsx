// Panels of which one is seen; arrows move between their heads.
import { ComponentChildren, h } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { desk } from './page';

interface Props {
  label: string;
  panels: [string, () => ComponentChildren][];
  // Why the open panel cannot be left now.
  locked?: string;
  // The panel that is only hidden when it is left.
  kept?: string;
}

export function Tabs({ label, panels, locked, kept }: Props) {
  const [open, show] = useState(0);
  const seen = useRef(new Set<string>()).current.add(panels[open][0]);
  const setOpen = (at: number) => (locked && at !== open ? desk.say({ text: locked }) : show(at));
  const move = (event: KeyboardEvent) => {
    const step = { ArrowRight: 1, ArrowLeft: panels.length - 1 }[event.key];
    if (step) {
      const next = (open + step) % panels.length;
      setOpen(next);
      (event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>('[role=tab]')[next]?.focus();
    }
  };
  return (
    <section class="sheet">
      <div class="tabs" role="tablist" aria-label={label} onKeyDown={move}>
        {panels.map(([name], at) => (
          <button
            type="button"
            role="tab"
            aria-selected={at === open}
            tabIndex={at === open ? 0 : -1}
            onClick={() => setOpen(at)}
          >
            {name}
          </button>
        ))}
      </div>
      {panels.map(
        ([name, draw], at) =>
          (at === open || (name === kept && seen.has(name))) && (
            <div role="tabpanel" aria-label={name} key={name} hidden={at !== open}>
              {draw()}
            </div>
          ),
      )}
    </section>
  );
}
