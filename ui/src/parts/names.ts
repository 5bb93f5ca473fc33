// Which names occur in a sentence. "a1" does not occur in "a10", nor "web" in "web.1".
import { Link } from '../data/shapes';

const partOfName = /[\w-]|[./][\w-]/;

function findWhole(text: string, name: string): number {
  for (let at = text.indexOf(name); at >= 0 && name !== ''; at = text.indexOf(name, at + 1)) {
    const after = text.slice(at + name.length, at + name.length + 2);
    const before = text.slice(Math.max(0, at - 1), at);
    if (!/[\w./-]/.test(before) && !(partOfName.exec(after)?.index === 0)) {
      return at;
    }
  }
  return -1;
}

// The sentence in pieces, and the links whose names are not in it.
export function namesIn(text: string, links: Link[]): { parts: (string | Link)[]; rest: Link[] } {
  let parts: (string | Link)[] = [text];
  const rest: Link[] = [];
  for (const link of [...links].sort((a, b) => b.name.length - a.name.length)) {
    const piece = parts.findIndex((part) => typeof part === 'string' && findWhole(part, link.name) >= 0);
    if (piece < 0) {
      if (!(link.kind === 'agent' && findWhole(text, link.name) >= 0)) {
        rest.push(link);
      }
      continue;
    }
    const sentence = parts[piece] as string;
    const at = findWhole(sentence, link.name);
    parts = [
      ...parts.slice(0, piece),
      sentence.slice(0, at),
      link,
      sentence.slice(at + link.name.length),
      ...parts.slice(piece + 1),
    ];
  }
  return { parts, rest };
}
