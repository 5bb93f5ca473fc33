// Talks with a shell beside a task: Mesos' LAUNCH_NESTED_CONTAINER_SESSION, and its input piece by piece, since pages
// cannot send a body that goes on.
import { inWords, Refused, wordsOf } from '../data/ask';

interface ProcessIo {
  type: string;
  data?: { type: string; data: string };
}

const record = (value: unknown): Uint8Array => {
  const text = new TextEncoder().encode(JSON.stringify(value));
  const size = new TextEncoder().encode(`${text.length}\n`);
  const whole = new Uint8Array(size.length + text.length);
  whole.set(size);
  whole.set(text, size.length);
  return whole;
};

function toBase64(text: string): string {
  return btoa(String.fromCharCode(...new TextEncoder().encode(text)));
}

function fromBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
}

// Whole records of `bytes`: each its size, a line's end, its text.
export function takeRecords(bytes: Uint8Array): { records: string[]; rest: Uint8Array } {
  const records: string[] = [];
  let at = 0;
  for (;;) {
    const end = bytes.indexOf(10, at);
    const size = end < 0 ? NaN : Number(new TextDecoder().decode(bytes.subarray(at, end)));
    if (!Number.isInteger(size) || end + 1 + size > bytes.length) {
      return { records, rest: bytes.subarray(at) };
    }
    records.push(new TextDecoder().decode(bytes.subarray(end + 1, end + 1 + size)));
    at = end + 1 + size;
  }
}

// Bash where there is one: it knows arrows and Tab.
const best_shell = {
  shell: true,
  value: 'if command -v bash >/dev/null; then exec bash; else exec sh; fi',
  environment: { variables: [{ name: 'TERM', value: 'xterm-256color' }] },
};

export interface Size {
  columns: number;
  rows: number;
}

export class Shell {
  private readonly abort = new AbortController();
  private readonly id: { value: string; parent: { value: string } };
  private waiting: object[] = [];
  private sends = false;

  // `print` hears what the shell writes, `end` why it is over.
  constructor(
    private readonly path: string,
    container: string,
    private readonly print: (text: string, isError: boolean) => void,
    private readonly end: (why: string) => void,
    // With a size it runs in a terminal: full-screen programs, colours, Ctrl-C.
    private readonly size: Size | null = null,
  ) {
    const random = crypto.getRandomValues(new Uint8Array(16));
    this.id = { value: [...random].map((b) => b.toString(16).padStart(2, '0')).join(''), parent: { value: container } };
    void this.listen();
  }

  type(text: string): void {
    this.put({ type: 'DATA', data: { type: 'STDIN', data: toBase64(text) } });
  }

  resize(size: Size): void {
    this.put({ type: 'CONTROL', control: { type: 'TTY_INFO', tty_info: { window_size: size } } });
  }

  private put(process_io: object): void {
    this.waiting.push({ type: 'PROCESS_IO', process_io });
    if (!this.sends) {
      this.sends = true;
      void this.send().then(() => (this.sends = false));
    }
  }

  // In the order of typing; what is typed while one request is under way goes with the next.
  private async send(): Promise<void> {
    const input = (io: object) => record({ type: 'ATTACH_CONTAINER_INPUT', attach_container_input: io }) as BlobPart;
    while (this.waiting.length > 0) {
      const all = [{ type: 'CONTAINER_ID', container_id: this.id }, ...this.waiting.splice(0)];
      try {
        await this.post(new Blob(all.map(input)), 'application/recordio');
      } catch (error) {
        this.end(inWords(error));
      }
    }
  }

  close(): void {
    this.abort.abort();
  }

  private async post(body: Blob | string, type: string): Promise<Response> {
    const response = await fetch(this.path, {
      method: 'POST',
      headers: {
        'Content-Type': type,
        'Message-Content-Type': 'application/json',
        Accept: 'application/recordio',
        'Message-Accept': 'application/json',
        'X-Synod-Console': '1',
      },
      body,
      signal: this.abort.signal,
    });
    if (!response.ok) {
      throw new Refused(response.status, wordsOf(await response.text(), response.status));
    }
    return response;
  }

  private async listen(): Promise<void> {
    const call = {
      type: 'LAUNCH_NESTED_CONTAINER_SESSION',
      launch_nested_container_session: {
        container_id: this.id,
        ...(this.size && { container: { type: 'MESOS', tty_info: { window_size: this.size } } }),
        command: this.size ? best_shell : { shell: false, value: 'sh', arguments: ['sh'] },
      },
    };
    const texts = { STDOUT: new TextDecoder(), STDERR: new TextDecoder() };
    try {
      const reader = (await this.post(JSON.stringify(call), 'application/json')).body?.getReader();
      for (let rest = new Uint8Array(); reader;) {
        const { done, value } = await reader.read();
        if (done) {
          break;
        }
        const whole = new Uint8Array(rest.length + value.length);
        whole.set(rest);
        whole.set(value, rest.length);
        const taken = takeRecords(whole);
        rest = new Uint8Array(taken.rest);
        for (const io of taken.records.map((text) => JSON.parse(text) as ProcessIo)) {
          if (io.type === 'DATA' && io.data) {
            const isError = io.data.type === 'STDERR';
            this.print(
              texts[isError ? 'STDERR' : 'STDOUT'].decode(fromBase64(io.data.data), { stream: true }),
              isError,
            );
          }
        }
      }
      this.end('The shell has exited');
    } catch (error) {
      if (!this.abort.signal.aborted) {
        this.end(inWords(error));
      }
    }
  }
}
