// What one task prints, read piece by piece from the agent that has it.
import { ask, inWords } from '../data/ask';
import { Time } from '../data/lines';

interface Piece {
  offset: number;
  next_offset: number;
  size: number;
  running: boolean;
  data: string;
  lines?: Time[];
}

export interface Source {
  agent: string;
  framework: string;
  task: string;
  // Stands before its lines where there are several.
  name?: string;
}

export const streams = ['stdout', 'stderr'] as const;
export type Stream = (typeof streams)[number];

const piece_bytes = 65_536;
const every_ms = 1000;

function pathOf(source: Source, stream: Stream, offset: number, length?: number): string {
  const query = new URLSearchParams({ task: source.task, framework: source.framework, stream, offset: String(offset) });
  query.set('times', 'true');
  if (length !== undefined) {
    query.set('length', String(length));
  }
  return `/synod/v1/agents/${encodeURIComponent(source.agent)}/synod/v1/logs?${query.toString()}`;
}

export interface Text {
  data: string;
  times: Time[];
}

// A piece may begin within a line: that is read with what lies before.
function wholeLines(piece: Piece, isFirst: boolean): Text & { cut: string } {
  const cut = isFirst ? 0 : piece.data.indexOf('\n') + 1;
  const times = piece.lines ?? [];
  const moved = cut === 0 ? times : times.map(([line, ...time]): Time => [Math.max(0, line - 1), ...time]);
  return { data: piece.data.slice(cut), times: moved, cut: piece.data.slice(0, cut) };
}

const sizeOf = (text: string) => new TextEncoder().encode(text).length;

// One stream of one task. Reads on while the task runs.
export class Reader {
  // The first byte that is known; what lies before can be asked for.
  begin = 0;
  state = '';
  private timer = 0;
  private over = false;

  constructor(
    readonly source: Source,
    readonly stream: Stream,
    private readonly heard: (reader: Reader, text: Text) => void,
  ) {
    void this.turn(-piece_bytes);
  }

  private async turn(offset: number): Promise<void> {
    let next = offset;
    let wait: number;
    try {
      const piece = await ask<Piece>(pathOf(this.source, this.stream, offset));
      if (this.over) {
        return;
      }
      let text: Text = { data: piece.data, times: piece.lines ?? [] };
      if (offset < 0) {
        const whole = wholeLines(piece, piece.offset === 0);
        this.begin = piece.offset + sizeOf(whole.cut);
        text = whole;
      }
      next = piece.next_offset;
      const ended = !piece.running && next >= piece.size;
      this.state = ended ? 'ended' : 'follows';
      this.heard(this, text);
      if (ended) {
        return;
      }
      wait = next < piece.size ? 0 : every_ms;
    } catch (error) {
      this.state = inWords(error);
      this.heard(this, { data: '', times: [] });
      wait = 3 * every_ms;
    }
    if (!this.over) {
      this.timer = window.setTimeout(() => void this.turn(next), wait);
    }
  }

  // Whole lines from before what is known.
  async earlier(): Promise<Text> {
    const from = Math.max(0, this.begin - piece_bytes);
    const piece = await ask<Piece>(pathOf(this.source, this.stream, from, this.begin - from));
    const whole = wholeLines(piece, from === 0);
    this.begin = from + sizeOf(whole.cut);
    return whole;
  }

  stop(): void {
    this.over = true;
    clearTimeout(this.timer);
  }
}
