// Numbers, times and spans as people read them.

export function span(millis: number | null): string {
  if (millis === null) {
    return 'not yet';
  }
  if (millis < 1000) {
    return `${Math.max(0, Math.round(millis))} ms`;
  }
  const seconds = millis / 1000;
  if (seconds < 10) {
    return `${seconds.toFixed(1)} s`;
  }
  return age(millis);
}

// The same without parts of a second: what is counted on while one looks.
export function age(millis: number): string {
  const seconds = Math.max(0, millis / 1000);
  if (seconds < 120) {
    return `${Math.floor(seconds)} s`;
  }
  if (seconds < 7200) {
    return `${Math.floor(seconds / 60)} min`;
  }
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} d`;
}

export function since(at_ms: number | undefined, now: number): string {
  return at_ms ? age(now - at_ms) : '-';
}

export function amount(value: number): string {
  return String(Number(value.toFixed(value < 1 ? 2 : value < 100 ? 1 : 0)));
}

export function mebibytes(value: number): string {
  return value >= 1024 ? `${amount(value / 1024)} GiB` : `${Math.round(value)} MiB`;
}

// "1.3 of 2 GiB"
export function partOf(used: number, total: number): string {
  const whole = mebibytes(total);
  const part = total >= 1024 ? amount(used / 1024) : String(Math.round(used));
  return `${part} of ${whole}`;
}

export function bytes(value: number): string {
  if (value < 1024) {
    return `${value} B`;
  }
  return value < 1024 * 1024 ? `${Math.round(value / 1024)} KiB` : mebibytes(value / 1024 / 1024);
}

export function clock(millis: number): string {
  return new Date(millis).toLocaleTimeString('en-GB');
}

// "14:02" of today, "18 Dec" of another day.
export function when(millis: number, now: number): string {
  const at = new Date(millis);
  return at.toDateString() === new Date(now).toDateString()
    ? at.toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' })
    : at.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' });
}

// "14:02:11" of today, "18 Dec 14:02" of another day.
export function moment(millis: number, now: number): string {
  const day = when(millis, now);
  return day.includes(':') ? clock(millis) : `${day} ${clock(millis).slice(0, 5)}`;
}

// Whole, for those who hover.
export function fully(millis: number): string {
  return millis ? new Date(millis).toLocaleString('en-GB') : '';
}

const spelt = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine', 'ten', 'eleven', 'twelve'];

export function inLetters(count: number): string {
  return spelt[count] ?? String(count);
}

// "1,204 znodes"
export function plural(count: number, one: string, many = `${one}s`): string {
  return `${count.toLocaleString('en')} ${count === 1 ? one : many}`;
}

export function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

// "cart" of "shop/cart".
export const lastOf = (name: string): string => name.slice(name.lastIndexOf('/') + 1);

// A sentence ends once.
export function stop(text: string): string {
  return /[.!?…]$/.test(text) ? text : `${text}.`;
}

// TASK_RUNNING as people say it.
export function stateOf(state: string): string {
  const said: Record<string, string> = {
    TASK_STAGING: 'staging',
    TASK_STARTING: 'starting',
    TASK_RUNNING: 'running',
    TASK_KILLING: 'stopping',
    TASK_FINISHED: 'finished',
    TASK_FAILED: 'failed',
    TASK_KILLED: 'killed',
    TASK_ERROR: 'rejected',
    TASK_LOST: 'lost',
    TASK_DROPPED: 'dropped',
    TASK_UNREACHABLE: 'unreachable',
    TASK_GONE: 'gone',
    TASK_GONE_BY_OPERATOR: 'gone',
    TASK_UNKNOWN: 'unknown',
  };
  return said[state] ?? state.replace('TASK_', '').toLowerCase();
}
