// What somebody makes of an app's definition: field by field, and put on top of what others did meanwhile.

export type Definition = Record<string, unknown>;

export const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;
export const same = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

export interface Variable {
  name: string;
  value: string;
  // As it is now; absent for a new one.
  was?: string;
  gone: boolean;
}

// Those that it has, those that it loses, and new ones.
export function variablesOf(now: Definition, draft: Definition): Variable[] {
  const text = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value));
  const had = (now.env ?? {}) as Record<string, unknown>;
  const has = (isObject(draft.env) ? draft.env : {}) as Record<string, unknown>;
  const known = Object.entries(had).map(([name, value]) => ({
    name,
    value: text(has[name] ?? value),
    was: text(value),
    gone: !(name in has),
  }));
  const fresh = Object.entries(has).filter(([name]) => !(name in had));
  return [...known, ...fresh.map(([name, value]) => ({ name, value: text(value), gone: false }))];
}

// Objects without members say nothing: they go.
function put(of: Definition, name: string, value: unknown): Definition {
  const { [name]: old, ...others } = of;
  const nothing = value === undefined || JSON.stringify(value) === '{}';
  return nothing ? others : old === undefined ? { ...others, [name]: value } : { ...of, [name]: value };
}

// `path`: ["env", "REGION"]. Without a value it is taken out.
export function withField(draft: Definition, path: string[], value: unknown): Definition {
  const [first, ...rest] = path;
  const below = (draft[first] ?? {}) as Definition;
  return put(draft, first, rest.length > 0 ? withField(below, rest, value) : value);
}

export function fieldOf(draft: Definition, path: string[]): unknown {
  return path.reduce<unknown>((value, name) => (value as Definition | undefined)?.[name], draft);
}

// Members by path; those of environments and labels each for themselves.
const parted = new Set(['env', 'labels']);
function fieldsOf(definition: Definition): Map<string, string[]> {
  const fields = Object.entries(definition).flatMap(([name, value]) =>
    parted.has(name) && value ? Object.keys(value as object).map((below) => [name, below]) : [[name]],
  );
  return new Map(fields.map((path) => [path.join('.'), path]));
}

export interface Merged {
  draft: Definition;
  // What others changed meanwhile, by path.
  quicker: string[];
  // What both changed, and not to the same: `draft` has mine.
  both: { path: string[]; mine: unknown; theirs: unknown }[];
}

// My changes of `base` on top of what others made of it.
export function merged(base: Definition, mine: Definition, theirs: Definition): Merged {
  const result: Merged = { draft: theirs, quicker: [], both: [] };
  for (const [name, path] of new Map([...fieldsOf(base), ...fieldsOf(mine), ...fieldsOf(theirs)])) {
    const [was, my, their] = [base, mine, theirs].map((one) => fieldOf(one, path));
    if (!same(was, their)) {
      result.quicker.push(name);
    }
    if (!same(was, my)) {
      result.draft = withField(result.draft, path, my);
      if (!same(was, their) && !same(my, their)) {
        result.both.push({ path, mine: my, theirs: their });
      }
    }
  }
  return result;
}

export interface Difference {
  field: string;
  before: string;
  after: string;
}

// My changes of `base` on top of theirs, however deep. Fails where both have changed one value.
export function rebased(base: unknown, mine: unknown, theirs: unknown, path: string[] = []): unknown {
  if (same(base, mine) || same(mine, theirs)) {
    return theirs;
  }
  if (same(base, theirs)) {
    return mine;
  }
  const all = [base, mine, theirs];
  if (all.every((one): one is unknown[] => Array.isArray(one)) && all.every((one) => one.length === all[0].length)) {
    return all[0].map((_, at) => rebased(all[0][at], all[1][at], all[2][at], [...path, String(at)]));
  }
  if ([base, mine, theirs].every((one) => isObject(one) && !Array.isArray(one))) {
    const [was, my, their] = [base, mine, theirs] as Definition[];
    const names = Object.keys({ ...their, ...my });
    return Object.fromEntries(names.map((name) => [name, rebased(was[name], my[name], their[name], [...path, name])]));
  }
  throw new Error(`Somebody has changed ${path.join('.')} meanwhile, to ${JSON.stringify(theirs) ?? 'nothing'}.`);
}

// Member by member, however deep: "schedules.0.cron".
export function differences(before: unknown, after: unknown, path = ''): Difference[] {
  if (isObject(before) && isObject(after)) {
    const [was, is] = [before as Definition, after as Definition];
    return Object.keys({ ...was, ...is }).flatMap((name) =>
      differences(was[name], is[name], path ? `${path}.${name}` : name),
    );
  }
  const [was, is] = [before, after].map((value) =>
    value === undefined ? '' : typeof value === 'string' ? value : JSON.stringify(value),
  );
  return was === is ? [] : [{ field: path, before: was, after: is }];
}
