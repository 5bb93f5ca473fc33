// Znodes as the masters read them for the page.
import { ask, put } from '../data/ask';
import { Done, Question } from '../parts/page';
import { to } from '../route';
import { bytes, plural } from '../words';

export interface Child {
  name: string;
  children: number;
  size: number;
  owner: string;
  // From where its session is held, if that is known.
  client?: string;
}

export interface Znode {
  path: string;
  stat: {
    created_at_ms: number;
    changed_at_ms: number;
    version: number;
    children_version: number;
    zxid: string;
    owner: string;
    client?: string;
    size: number;
    children: number;
  };
  data: string;
  encoding: 'text' | 'base64';
  cut: boolean;
  acl: { scheme: string; id: string; may: string }[];
  children: Child[];
  next: string;
  recipe: { kind: string; text: string; holder: string; waits: string[] } | null;
}

export const pathOfZnode = (path: string, more: Record<string, string> = {}) =>
  `/synod/v1/znodes?${new URLSearchParams({ path, ...more }).toString()}`;

export const readZnode = (path: string, after = '') => ask<Znode>(pathOfZnode(path, after ? { after } : {}));

const searched_max = 50;

// The paths nearest to the root, as far as a few requests reach. `isWhole`: there are no others.
export async function knownPaths(): Promise<{ paths: string[]; isWhole: boolean }> {
  const paths: string[] = [];
  const pages = [['/', '']];
  let isWhole = true;
  for (const [at, [path, after]] of pages.entries()) {
    if (at === searched_max) {
      return { paths, isWhole: false };
    }
    const node = await readZnode(path, after).catch(() => null);
    isWhole &&= node !== null;
    for (const child of node?.children ?? []) {
      paths.push(join(path, child.name));
      pages.push(...(child.children > 0 ? [[join(path, child.name), '']] : []));
    }
    pages.push(...(node?.next ? [[path, node.next]] : []));
  }
  return { paths, isWhole };
}

export const join = (path: string, name: string) => (path === '/' ? `/${name}` : `${path}/${name}`);
export const parentOf = (path: string) => path.replace(/\/[^/]*$/, '') || '/';

// "/a/b" -> "/", "/a", "/a/b"
export function wayTo(path: string): string[] {
  const names = path.split('/').filter(Boolean);
  return ['/', ...names.map((_, at) => `/${names.slice(0, at + 1).join('/')}`)];
}

// A text area ends all lines with LF. Each gets the end that it had, and a new one that of the first line.
export function withLineEndsOf(before: string, edited: string): string {
  const ends = new Map<string, string[]>();
  for (const [, line, end] of before.matchAll(/([^\r\n]*)(\r\n|\r|\n|$)/g)) {
    ends.set(line, [...(ends.get(line) ?? []), end]);
  }
  const usual = /\r\n|\r|\n/.exec(before)?.[0] ?? '\n';
  return edited === before ? before : edited.replace(/([^\n]*)\n/g, (_, line: string) => line + (ends.get(line)?.shift() || usual));
}

export function editing(node: Znode): Question {
  if (node.encoding !== 'text' || node.cut) {
    throw new Error(`its data is ${node.cut ? 'larger than 64 KiB' : 'binary'}; use synod zk set`);
  }
  return {
    title: `Edit ${node.path}`,
    text: `Saved only if the znode is still at version ${node.stat.version}.`,
    go: 'Save',
    fields: [
      {
        name: 'data',
        label: 'Data',
        kind: 'area',
        value: node.data,
        hint: (data) => bytes(new TextEncoder().encode(withLineEndsOf(node.data, data)).length),
      },
    ],
    run: async ({ data }): Promise<Done> => {
      await put('PUT', pathOfZnode(node.path, { version: String(node.stat.version) }), withLineEndsOf(node.data, data));
      return { text: `${node.path} is saved` };
    },
  };
}

export function creatingBelow(node: Znode): Question {
  return {
    title: `New znode below ${node.path}`,
    text: 'Its ACL lets everyone read and write it.',
    go: 'Create',
    fields: [
      { name: 'name', label: 'Name', kind: 'text', value: '' },
      { name: 'data', label: 'Data', kind: 'area', value: '' },
    ],
    run: async ({ name, data }): Promise<Done> => {
      const path = join(node.path, name);
      await put('POST', pathOfZnode(path), data);
      location.hash = to.znode(path);
      return { text: `Created ${path}` };
    },
  };
}

export function deleting(node: Znode): Question {
  const held = node.stat.owner !== '0x0' ? ` Its session ${node.stat.owner} immediately loses the lock or registration that it represents.` : '';
  return {
    title: `Delete ${node.path}`,
    text:
      node.stat.children > 0
        ? `It has ${plural(node.stat.children, 'child', 'children')}, which must be deleted first.`
        : `The znode and its ${bytes(node.stat.size)} will be deleted.${held}`,
    go: `Delete ${node.path.split('/').pop() ?? ''}`,
    danger: true,
    run: async (): Promise<Done> => {
      await put('DELETE', pathOfZnode(node.path, { version: String(node.stat.version) }), '');
      location.hash = to.znode(parentOf(node.path));
      return { text: `${node.path} is deleted` };
    },
  };
}
