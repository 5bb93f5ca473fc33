// Streams of events from the master, read while the page is looked at.
import { open } from './ask';

// The servers send something every 10 seconds at least.
const silence_ms = 15_000;

export const pause = (ms: number) => new Promise((done) => setTimeout(done, ms));

// A browser opens only six connections to one server, for all its tabs: who is not looked at holds none.
export async function untilSeen(): Promise<void> {
  while (document.hidden) {
    await new Promise((done) => document.addEventListener('visibilitychange', done, { once: true }));
  }
}

export interface Told {
  // '' if it has none.
  name: string;
  data: string;
}

const field = (event: string, name: string) =>
  event
    .split('\n')
    .filter((line) => line.startsWith(`${name}:`))
    .map((line) => line.slice(name.length + 1).trimStart())
    .join('\n');

// Events of a stream as they end; the rest stays for the next piece.
export function takeEvents(text: string): { events: Told[]; rest: string } {
  const parts = text.replace(/\r\n/g, '\n').split('\n\n');
  const rest = parts.pop() ?? '';
  const events = parts.map((part) => ({ name: field(part, 'event'), data: field(part, 'data') }));
  return { events: events.filter((event) => event.data !== ''), rest };
}

// Until the stream ends or falls silent, nobody looks, or `abort` says so.
export async function listen(path: string, abort: AbortController, heard: (event: Told) => void): Promise<void> {
  const leave = () => document.hidden && abort.abort();
  document.addEventListener('visibilitychange', leave);
  let timer = setTimeout(() => abort.abort(), silence_ms);
  try {
    const response = await open(path, { accept: 'text/event-stream', signal: abort.signal });
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    for (let text = ''; reader; ) {
      const { done, value } = await reader.read();
      clearTimeout(timer);
      if (done) {
        return;
      }
      timer = setTimeout(() => abort.abort(), silence_ms);
      const { events, rest } = takeEvents(text + value);
      text = rest;
      events.forEach(heard);
    }
  } finally {
    clearTimeout(timer);
    document.removeEventListener('visibilitychange', leave);
    abort.abort();
  }
}
