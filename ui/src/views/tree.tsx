// Znodes as a tree: arrows move and open, Enter looks at one.
import { h } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { inWords } from '../data/ask';
import { to } from '../route';
import { Child, join, readZnode, wayTo } from './znodes';

interface Folder {
  children: Child[];
  next: string;
  trouble: string;
}

interface Line {
  path: string;
  child: Child;
  depth: number;
  more?: string;
}

function linesOf(folders: Map<string, Folder>, open: Set<string>, path: string, depth: number): Line[] {
  const folder = folders.get(path);
  const lines = (folder?.children ?? []).flatMap((child) => {
    const at = join(path, child.name);
    return [{ path: at, child, depth }, ...(open.has(at) ? linesOf(folders, open, at, depth + 1) : [])];
  });
  const rest = { name: '', children: 0, size: 0, owner: '0x0' };
  return folder?.next ? [...lines, { path, child: rest, depth, more: folder.next }] : lines;
}

// `stamp` changes when the tree may have.
export function Tree({ path, stamp }: { path: string; stamp: unknown }) {
  const [folders, setFolders] = useState(new Map<string, Folder>());
  const [open, setOpen] = useState(new Set(wayTo(path)));
  // By path: how many pages of children are wanted, and the numbers of the last reading that began and that was shown.
  const readings = useRef(new Map<string, { pages: number; begun: number; shown: number }>()).current;
  const load = async (at: string, morePages = 0) => {
    const reading = readings.get(at) ?? { pages: 1, begun: 0, shown: 0 };
    readings.set(at, reading);
    reading.pages += morePages;
    const number = ++reading.begun;
    try {
      const folder: Folder = { children: [], next: '', trouble: '' };
      for (let page = 0; page < reading.pages && (page === 0 || folder.next); ++page) {
        const node = await readZnode(at, folder.next);
        folder.children.push(...node.children);
        folder.next = node.next;
      }
      if (number > reading.shown) {
        reading.shown = number;
        setFolders((old) => new Map(old).set(at, folder));
      }
    } catch (error) {
      setFolders((old) =>
        new Map(old).set(at, { children: old.get(at)?.children ?? [], next: '', trouble: inWords(error) }),
      );
    }
  };
  useEffect(() => setOpen((old) => new Set([...old, ...wayTo(path)])), [path]);
  useEffect(() => void [...open].forEach((at) => void load(at)), [open, stamp]);
  const toggle = (at: string, opened: boolean) =>
    setOpen((old) => {
      const next = new Set(old);
      if (opened) {
        next.add(at);
      } else {
        next.delete(at);
      }
      return next;
    });
  const key = (event: KeyboardEvent, line: Line) => {
    const items = [
      ...(event.currentTarget as HTMLElement).closest('.tree')!.querySelectorAll<HTMLElement>('[role=treeitem]'),
    ];
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      items[items.indexOf(event.currentTarget as HTMLElement) + step]?.focus();
    } else if (event.key === 'ArrowRight' || event.key === 'ArrowLeft') {
      toggle(line.path, event.key === 'ArrowRight');
    } else {
      return;
    }
    event.preventDefault();
  };
  const trouble = folders.get('/')?.trouble;
  return (
    <div class="tree" role="tree" aria-label="Znodes">
      <a
        role="treeitem"
        href={to.znode('/')}
        aria-selected={path === '/'}
        aria-level={1}
        tabIndex={path === '/' ? 0 : -1}
        onKeyDown={(event) =>
          key(event, { path: '/', child: { name: '/', children: 0, size: 0, owner: '' }, depth: 0 })
        }
      >
        /
      </a>
      {trouble && <p class="nothing">{trouble}</p>}
      {linesOf(folders, open, '/', 1).map((line) =>
        line.more ? (
          <button
            type="button"
            class="link"
            key={`${line.path} more`}
            style={{ '--d': line.depth }}
            onClick={() => void load(line.path, 1)}
          >
            more
          </button>
        ) : (
          <a
            role="treeitem"
            key={line.path}
            href={to.znode(line.path)}
            style={{ '--d': line.depth }}
            aria-level={line.depth + 1}
            aria-selected={line.path === path}
            aria-expanded={line.child.children > 0 ? open.has(line.path) : undefined}
            tabIndex={line.path === path ? 0 : -1}
            onKeyDown={(event) => key(event, line)}
            title={line.path}
          >
            <i
              onClick={(event) => {
                event.preventDefault();
                toggle(line.path, !open.has(line.path));
              }}
            >
              {line.child.children === 0 ? '' : open.has(line.path) ? '▾' : '▸'}
            </i>
            <b class="cut">{line.child.name}</b>
            <span>{line.child.owner !== '0x0' ? 'session' : line.child.children || ''}</span>
          </a>
        ),
      )}
    </div>
  );
}
