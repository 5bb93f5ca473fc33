// Lines on the page: what is wanted of what several readers heard, in one order. Text goes in as text nodes, and rows
// stay, so that a selection does.
import { coloured } from '../data/colours';
import { Line, Lines, shows, Wanted } from '../data/lines';
import { clock } from '../words';
import { Reader, Source, streams, Text } from './reader';

const drawn_max = 5000;

const keyOf = (source: Source, stream: string) => `${source.task} ${stream}`;
export const atEnd = (pre: HTMLElement) => pre.scrollHeight - pre.scrollTop - pre.clientHeight < 24;

function draw(line: Line, names: Map<string, string>): HTMLElement {
  const row = document.createElement('div');
  row.dir = 'auto';
  row.className = line.error ? 'e' : line.from ? '' : 'n';
  if (line.isTimed && line.from) {
    row.dataset.at = clock(line.at_ms);
  }
  const name = names.get(line.from);
  if (name) {
    const label = document.createElement('span');
    label.className = 'of';
    label.textContent = `${name} `;
    row.append(label);
  }
  for (const part of coloured(line.text)) {
    if (part.style) {
      const piece = document.createElement('span');
      piece.className = part.style;
      piece.textContent = part.text;
      row.append(piece);
    } else {
      row.append(document.createTextNode(part.text));
    }
  }
  row.append('\n');
  return row;
}

export interface Heard {
  state: string;
  shown: number;
  all: number;
  earlier: boolean;
}

// An earlier life of the instance, and how it ended.
export interface Before {
  source: Source;
  said: string;
  ended: string;
  ended_at_ms: number;
}

export class Sheet {
  wanted: Wanted = { text: '', errors: false };
  private lines = new Lines();
  private readers: Reader[];
  private names: Map<string, string>;
  private rows = new WeakMap<Line, HTMLElement>();

  constructor(
    private box: HTMLElement,
    sources: Source[],
    private tell: (heard: Heard, unseen: number) => void,
  ) {
    box.replaceChildren();
    this.names = new Map(sources.flatMap((source) => streams.map((name) => [keyOf(source, name), source.name ?? ''])));
    this.readers = sources.flatMap((source) =>
      streams.map((stream) => new Reader(source, stream, (reader, text) => this.hear(reader, text))),
    );
  }

  private hear(reader: Reader, { data, times }: Text): void {
    const follows = atEnd(this.box);
    const { grown, added } = this.lines.add(keyOf(reader.source, reader.stream), reader.stream === 'stderr', data, times);
    if (grown) {
      this.rows.get(grown)?.replaceWith(this.draw(grown));
    }
    const shown = added.filter((line) => shows(line, this.wanted));
    shown.forEach((line) => this.put(line));
    if (follows) {
      while (this.box.childNodes.length > drawn_max) {
        this.box.firstChild?.remove();
      }
      this.box.scrollTop = this.box.scrollHeight;
    }
    this.say(follows ? 0 : shown.length);
  }

  // Before the next line that is drawn.
  private put(line: Line): void {
    const all = this.lines.all;
    let next: HTMLElement | undefined;
    for (let at = all.lastIndexOf(line) + 1; at > 0 && at < all.length && !next; ++at) {
      const row = this.rows.get(all[at]);
      next = row?.isConnected ? row : undefined;
    }
    this.box.insertBefore(this.draw(line), next ?? null);
  }

  private draw(line: Line): HTMLElement {
    const row = draw(line, this.names);
    this.rows.set(line, row);
    return row;
  }

  private say(unseen: number): void {
    const states = this.readers.map((reader) => reader.state);
    const trouble = states.find((state) => !['', 'follows', 'ended'].includes(state));
    const state = trouble ?? (states.includes('follows') ? 'follows' : states.includes('') ? '' : 'ended');
    const printed = this.lines.all.filter((line) => line.from);
    const shown = printed.filter((line) => shows(line, this.wanted)).length;
    const earlier = this.readers.some((reader) => reader.begin > 0);
    this.tell({ state, shown, all: printed.length, earlier }, unseen);
  }

  want(wanted: Wanted): void {
    this.wanted = wanted;
    const shown = this.lines.all.filter((line) => shows(line, wanted)).slice(-drawn_max);
    this.box.replaceChildren(...shown.map((line) => this.draw(line)));
    this.box.scrollTop = this.box.scrollHeight;
    this.say(0);
  }

  private async keepingItsPlace(work: () => Promise<void>): Promise<void> {
    const height = this.box.scrollHeight;
    await work();
    this.want(this.wanted);
    this.box.scrollTop = this.box.scrollHeight - height;
  }

  earlier = (): Promise<void> =>
    this.keepingItsPlace(async () => {
      for (const reader of this.readers.filter((one) => one.begin > 0)) {
        const { data, times } = await reader.earlier();
        if (data) {
          this.lines.addBefore(keyOf(reader.source, reader.stream), reader.stream === 'stderr', data, times);
        }
      }
    });

  // What the instance printed in its life before.
  include = (before: Before): Promise<void> =>
    this.keepingItsPlace(async () => {
      const heard = streams.map(
        (stream) =>
          new Promise<Reader>((done) => {
            const reader = new Reader(before.source, stream, ({ source }, { data, times }) => {
              if (data) {
                this.lines.addBefore(keyOf(source, stream), stream === 'stderr', data, times);
              }
              reader.stop();
              done(reader);
            });
          }),
      );
      const readers = await Promise.all(heard);
      // Sandboxes go after a while.
      const there = readers.filter((reader) => reader.state === 'ended' || reader.state === 'follows');
      this.readers.push(...there);
      const gone = there.length < readers.length ? '; its logs were removed' : '';
      this.lines.note(before.ended + gone, before.ended_at_ms);
    });

  stop(): void {
    this.readers.forEach((reader) => reader.stop());
  }
}
