// What all views share: the Store, and what the page wants to tell or to ask.
import { useEffect, useReducer, useRef, useState } from 'preact/hooks';
import { ask, inWords, Refused } from '../data/ask';
import { areOn, Granted, lacks } from '../data/rights';
import { Me } from '../data/shapes';
import { hasQuorum, Store } from '../data/store';

export const store = new Store();

export interface Field {
  name: string;
  label: string;
  kind: 'number' | 'text' | 'area' | 'secret';
  value: string;
  min?: number;
  step?: number;
  // It may stay empty.
  optional?: boolean;
  // Says what the value would do, while it is typed.
  hint?: (value: string) => string;
}

// What a change would do: member by member, and what follows in sentences.
export interface Preview {
  differs: { field: string; before: string; after: string }[];
  follows: string[];
}

// What is said afterwards, and what can be done about it.
export interface Done {
  text: string;
  bad?: boolean;
  offer?: { label: string; run: () => Promise<Done> };
}

export interface Question {
  title: string;
  text: string;
  go: string;
  danger?: boolean;
  fields?: Field[];
  // What would come of it, asked for while values are typed.
  preview?: (values: Record<string, string>) => Promise<string | Preview>;
  // Another way to say the same.
  other?: { label: string; question: () => Question };
  run: (values: Record<string, string>) => Promise<Done>;
}

// One question and one notice at a time.
class Desk {
  question: Question | null = null;
  notice: Done | null = null;
  listener: () => void = () => {};
  private running = new Set<string>();

  ask(question: Question | null): void {
    this.question = question;
    this.listener();
  }

  say(notice: Done | null): void {
    this.notice = notice;
    this.listener();
  }

  // Does it at once, unless the same is under way; what goes wrong is said where what goes well is.
  async run(what: string, work: () => Promise<Done>, subject = ''): Promise<void> {
    const key = `${what} ${subject}`;
    if (this.running.has(key)) {
      return;
    }
    this.running.add(key);
    this.say({ text: `${what} …` });
    try {
      this.say(await work());
    } catch (error) {
      this.say({ text: `${what}: ${inWords(error)}`, bad: true });
    }
    this.running.delete(key);
  }
}

export const desk = new Desk();

// The second click of a double click. By then the action may be over, or another button in its place.
export const isRepeated = (event: MouseEvent): boolean => event.detail > 1;

// Who did it. Where nobody signs in, this page is known to itself by the address that the masters see.
export function whoSaid(by: string | undefined): string {
  const own = areOn(store.me) ? store.me?.who?.name : `the console at ${store.me?.caller}`;
  // Behind a proven name may stand what the request said of itself.
  return by && by.split(' (says: ')[0] === own ? 'you' : by || 'somebody';
}

export type Right = keyof Me['may'];

export const needs: Record<Right, Granted> = {
  read_output: 'read',
  change_apps: 'change',
  change_cluster: 'own',
  change_znodes: 'own',
};

// Why the caller may not do it; '' if he may. `at`: the place of the app or job, if it is about one.
export function mayNot(right: Right, at = ''): string {
  const anywhere = store.me && !store.me.may[right] ? store.me.why_not || 'You have read-only access' : '';
  return (at && lacks(store.me, needs[right], at)) || anywhere;
}

// Why the caller cannot do it now; '' if he can.
export function whyNot(right: Right, at = ''): string {
  // Another site could lay its own buttons over ours.
  if (window.top !== window.self) {
    return 'Actions are disabled inside another page';
  }
  if (store.line === 'changing' || store.line === 'silent') {
    return 'Actions are unavailable until a master is elected';
  }
  if (!hasQuorum(store.facts)) {
    return 'Nothing can be changed until coordination has a quorum again';
  }
  return mayNot(right, at);
}

export function useRedraw(): () => void {
  const [, redraw] = useReducer((n: number) => n + 1, 0);
  return redraw as () => void;
}

export interface Asked<T> {
  value: T | null;
  trouble: string;
  status: number;
  again: () => void;
}

// What `path` answers: asked for again when `stamp` changes, and every `every_ms`. The last answer stays while the next
// is awaited, and when there is none.
export function useAsked<T>(path: string, stamp: unknown = 0, every_ms = 0): Asked<T> {
  const [state, setState] = useState<{ path: string; value: T | null; trouble: string; status: number }>({
    path: '',
    value: null,
    trouble: '',
    status: 0,
  });
  const latest = useRef(0);
  const load = () => {
    const mine = ++latest.current;
    const set = (value: T | null, trouble: string, status: number) => {
      if (mine === latest.current) {
        setState((old) => ({ path, value: value ?? (old.path === path ? old.value : null), trouble, status }));
      }
    };
    ask<T>(path).then(
      (value) => set(value, '', 200),
      (error) => set(null, inWords(error), error instanceof Refused ? error.status : 0),
    );
  };
  useEffect(() => {
    if (path) {
      load();
    }
    return () => void ++latest.current;
  }, [path, stamp]);
  useEffect(() => {
    const timer = path && every_ms ? setInterval(() => document.hidden || load(), every_ms) : 0;
    return () => clearInterval(timer);
  }, [path, every_ms]);
  const mine = state.path === path;
  return {
    value: mine ? state.value : null,
    trouble: mine ? state.trouble : '',
    status: mine ? state.status : 0,
    again: load,
  };
}
