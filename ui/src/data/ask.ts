// Questions to the master that served the page, and to nobody else.

const patience_ms = 10_000;

export class Refused extends Error {
  constructor(
    readonly status: number,
    text: string,
  ) {
    super(text);
  }
}

interface Options {
  method?: string;
  body?: string;
  type?: string;
  accept?: string;
  signal?: AbortSignal;
}

// The header tells the masters that the page asks, and not another page in the same browser: those cannot send it.
function request(path: string, options: Options): Promise<Response> {
  const headers: Record<string, string> = { 'X-Synod-Console': '1', Accept: options.accept ?? 'application/json' };
  if (options.body !== undefined) {
    headers['Content-Type'] = options.type ?? 'application/json';
  }
  return fetch(path, {
    method: options.method ?? 'GET',
    headers,
    body: options.body,
    signal: options.signal,
    cache: 'no-store',
    redirect: 'manual',
  });
}

// Marathon's words for what is wrong with a field; commands say the same (src/server/calls/refusal.cc).
const faults: Record<string, string> = {
  'error.expected.jsnumber': 'must be a number',
  'error.expected.jsstring': 'must be text',
  'error.expected.jsboolean': 'must be true or false',
  'error.expected.jsarray': 'must be a list',
  'error.expected.jsobject': 'must be an object',
  'error.path.missing': 'is missing',
  'error.min': 'is too small',
  'error.max': 'is too large',
  'error.minLength': 'is too short',
  'error.maxLength': 'is too long',
  'error.unknown.enum.literal': 'is not one of the allowed values',
  'error.pattern': 'has an invalid format',
};

interface Detail {
  path?: string;
  errors?: string[];
}

const isDetail = (one: unknown): one is Detail => typeof one === 'object' && one !== null && 'errors' in one;

// "/healthChecks(0)/path" -> "healthChecks.0.path"
const dotted = (path: string) => path.split(/[/()]+/).filter(Boolean).join('.');

// "cpus is too small, health is not supported". Some faults speak of the field, others are whole sentences.
const detailsSaid = (details: Detail[]) =>
  details
    .flatMap(({ path, errors }) =>
      (errors ?? []).map((error) => {
        const field = dotted(path ?? '');
        const isWhole = /^(the|an?|its|there|no) /.test(error);
        return `${field && field + (isWhole ? ': ' : ' ')}${faults[error] ?? error}`;
      }),
    )
    .join(', ');

// What an answer says in words: its text, or the message in its JSON.
export function wordsOf(body: string, status: number): string {
  try {
    const told = JSON.parse(body) as { message?: string; error?: string; details?: unknown };
    if (Array.isArray(told.details) && told.details.length > 0 && told.details.every(isDetail)) {
      return detailsSaid(told.details);
    }
    const details = told.details ? ` (${JSON.stringify(told.details)})` : '';
    return (told.message ?? told.error ?? body) + details;
  } catch {
    return body.trim().slice(0, 1000) || `HTTP status ${status}`;
  }
}

export async function open(path: string, options: Options = {}): Promise<Response> {
  const response = await request(path, options);
  if (response.type === 'opaqueredirect') {
    throw new Refused(307, 'another master is the leader');
  }
  if (!response.ok) {
    throw new Refused(response.status, wordsOf(await response.text(), response.status));
  }
  return response;
}

async function patiently<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), patience_ms);
  try {
    return await work(abort.signal);
  } catch (error) {
    if (abort.signal.aborted) {
      throw new Error(`no response within ${patience_ms / 1000} s`, { cause: error });
    }
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

export function ask<T>(path: string): Promise<T> {
  return patiently(async (signal) => (await (await open(path, { signal })).json()) as T);
}

// Changes something; the answer's text, which may be empty.
export function act(method: string, path: string, body?: unknown): Promise<string> {
  return patiently(async (signal) => {
    const text = body === undefined ? undefined : JSON.stringify(body);
    return (await open(path, { method, body: text, signal })).text();
  });
}

// The same with a body as it stands.
export function put(method: string, path: string, body: string): Promise<string> {
  return patiently(async (signal) =>
    (await open(path, { method, body, type: 'application/octet-stream', signal })).text(),
  );
}

// An error as the end of a sentence.
export function inWords(error: unknown): string {
  if (error instanceof TypeError) {
    return 'the master does not respond';
  }
  return error instanceof Error ? error.message : String(error);
}

// "/team/web" with each part safe in a URL.
export function pathOf(name: string): string {
  return name.split('/').map(encodeURIComponent).join('/');
}
