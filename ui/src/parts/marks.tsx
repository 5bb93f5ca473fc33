// Small things in many places: reasons, instances, bars, names.
import { ComponentChildren, Fragment, h } from 'preact';
import { inWords } from '../data/ask';
import { App, Link, Why } from '../data/shapes';
import { linkTo, to } from '../route';
import { age, lastOf, stop } from '../words';
import { namesIn } from './names';
import { desk, Done, isRepeated, Question, Right, whyNot } from './page';
import { refuse } from './refusal';

// A sentence in which each name that is known is a link; names that do not occur follow it.
export function withLinks(text: string, links: Link[]): ComponentChildren[] {
  const { parts, rest } = namesIn(text, links);
  const name = (link: Link) => (
    <a class="link" href={linkTo(link)}>
      {link.name}
    </a>
  );
  return [
    ...parts.map((part) => (typeof part === 'string' ? part : name(part))),
    ...rest.map((link) => (
      <Fragment>
        {link.kind === 'agent' ? ', on ' : ' '}
        {name(link)}
      </Fragment>
    )),
  ];
}

// The hook that ties a gap to its reason.
export function Because({ why, now, children }: { why: Why; now: number; children?: ComponentChildren }) {
  // What is overdue has not happened yet: "counts as healthy" alone would say that it has.
  const overdue = why.next_at_ms > 0 && why.next ? ' soon' : '';
  const soon = why.next_at_ms > now ? ` in ${age(why.next_at_ms - now + 999)}` : overdue;
  return (
    <p class={`why ${why.level === 'bad' ? 'bad' : ''}`}>
      <b>because</b> {withLinks(why.text, why.links ?? [])}
      {/[.!?…]$/.test(why.text) ? '' : '.'}
      {why.next ? ` Next: ${stop(why.next + soon)}` : soon && ` Next${soon}.`}
      {children && <Fragment> {children}</Fragment>}
    </p>
  );
}

export function So({ text }: { text: string }) {
  return (
    <p class="why so">
      <b>so</b> {text}
    </p>
  );
}

// Shape tells the state, colour only helps. Above 24 a number must do.
const shapes: [string, string][] = [
  ['healthy', ''],
  ['recovering', 'k'],
  ['starting', 's'],
  ['stopping', 'o'],
  ['finished', 'o'],
  ['old', 'o'],
  ['waiting', 'w'],
  ['failed', 'x'],
];

export function Instances({ counts, text }: { counts: Record<string, number>; text?: string }) {
  const there = shapes.filter(([name]) => counts[name] > 0);
  const all = there.reduce((sum, [name]) => sum + counts[name], 0);
  const word = (name: string) => (name === 'recovering' ? 'running after failures' : name);
  const said = there.map(([name]) => `${counts[name]} ${word(name)}`).join(', ') || 'none';
  return (
    <Fragment>
      {all > 0 && all <= 24 && (
        <span class="ps" role="img" aria-label={said} title={said}>
          {there.flatMap(([name, shape]) => Array.from({ length: counts[name] }, () => <i class={shape} />))}
        </span>
      )}
      {text ?? all}
    </Fragment>
  );
}

export function countsOf(app: App): Record<string, number> {
  if (!app.states) {
    return { healthy: app.running, waiting: Math.max(0, app.instances - app.running) };
  }
  // Old ones serve as well: each instance is drawn once.
  const old = Math.min(app.states.old, app.states.healthy);
  const recovering = Math.min(app.states.recovering ?? 0, app.states.healthy - old);
  return { ...app.states, healthy: app.states.healthy - old - recovering, old, recovering };
}

const percent = (part: number, whole: number) => Math.round((100 * part) / (whole || 1));

// Promised above, used below.
export function Bar({ promised, used, total }: { promised: number; used: number; total: number }) {
  const [a, u] = [percent(promised, total), percent(used, total)];
  const said = `${a} % allocated, ${u} % used`;
  return <span class="bar" role="img" aria-label={said} title={said} style={{ '--a': `${a}%`, '--u': `${u}%` }} />;
}

// What one holds, and the mark of what is fair.
export function Share({ share, fair }: { share: number; fair?: number }) {
  const said = `share ${Math.round(share)} %${fair === undefined ? '' : `, fair share ${Math.round(fair)} %`}`;
  const style = { '--a': `${share}%`, '--u': `${fair ?? 0}%` };
  return (
    <span class={`fair ${fair === undefined ? 'none' : ''}`} role="img" aria-label={said} title={said} style={style} />
  );
}

// A name is cut at its end, and whole for those who hover.
export function Name({ href, children }: { href: string; children: string }) {
  return (
    <a class="cut name" href={href} title={children}>
      {children}
    </a>
  );
}

interface Action {
  label: string;
  right: Right;
  // The place of the app or job that it is about.
  at?: string;
  // What will happen, in numbers.
  text: string;
  // What can be taken back happens at once; the rest asks first.
  now?: () => Promise<Done>;
  question?: () => Question | Promise<Question>;
  small?: boolean;
}

export function Act({ label, right, at, text, now, question, small }: Action) {
  const not = whyNot(right, at);
  const click = (event: MouseEvent) => {
    if (isRepeated(event)) {
      return;
    }
    if (not) {
      void refuse(label, right, at);
    } else if (now) {
      void desk.run(label, now, `${at} ${text}`);
    } else if (question) {
      (async () => question())().then(
        (asked) => desk.ask(asked),
        (error) => desk.say({ text: `${label}: ${inWords(error)}`, bad: true }),
      );
    }
  };
  return (
    <button
      type="button"
      class={small ? 'link' : ''}
      aria-disabled={not ? 'true' : undefined}
      title={not || text}
      onClick={click}
    >
      {label}
    </button>
  );
}

// To a view in which something is done: who may not do it is told so here already.
export function Way({ label, right, at, text, href }: Action & { href: string }) {
  return whyNot(right, at) ? (
    <Act label={label} right={right} at={at} text={text} />
  ) : (
    <a class="button" href={href} title={text}>
      {label}
    </a>
  );
}

export function Hand({ children }: { children: string }) {
  return (
    <section class="hand">
      <h2>CLI equivalent</h2>
      <code>{children}</code>
    </section>
  );
}

// Where something is: folders lead to their apps. `itself`: the app's own name follows, as a way back to it.
export function Crumb({ name, itself }: { name: string; itself?: boolean }) {
  const folder = name.includes('/') ? name.slice(0, name.lastIndexOf('/')) : '';
  return (
    <nav class="crumb" aria-label="Breadcrumb">
      <a href={to.overview}>Apps</a> /{' '}
      {folder && (
        <Fragment>
          <a href={to.folder(folder.split('/')[0])}>{folder}</a> /{' '}
        </Fragment>
      )}
      {itself && (
        <Fragment>
          <a href={to.app(name)}>{lastOf(name)}</a> /
        </Fragment>
      )}
    </nav>
  );
}

export function Waiting({ trouble, what }: { trouble: string; what: string }) {
  return (
    <p class="nothing" role="status">
      {trouble ? `${what}: ${trouble}` : `Loading ${what} …`}
    </p>
  );
}
