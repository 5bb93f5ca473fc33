// Who calls whom, as the scheduler of apps has counted it lately (/synod/v1/calls).
import { amount } from '../words';

export interface Call {
  // An app; "outside": through the ingress; "": no app, or one that the viewer may not see.
  from: string;
  to: string;
  kind: string;
  count: number;
  failed: number;
  per_second: number;
  mean_ms: number | null;
  p99_ms: number | null;
}

export interface Calls {
  seconds: number;
  calls: Call[];
}

// One at the other end of an app's calls, with all kinds of them.
export interface Peer {
  // As in `from`.
  id: string;
  calls: Call[];
  perSecond: number;
}

// By the app at this end, such as "/shop/web": who is at the other end, the busiest first.
export function peersOf(calls: Call[], here: 'from' | 'to'): Map<string, Peer[]> {
  const all = new Map<string, Map<string, Peer>>();
  for (const call of calls) {
    const id = here === 'to' ? call.from : call.to;
    const peers = all.get(call[here]) ?? new Map<string, Peer>();
    const peer = peers.get(id) ?? { id, calls: [], perSecond: 0 };
    peer.calls.push(call);
    peer.perSecond += call.per_second;
    all.set(call[here], peers.set(id, peer));
  }
  const inOrder = (a: Peer, b: Peer) => b.perSecond - a.perSecond || a.id.localeCompare(b.id);
  return new Map([...all].map(([app, peers]) => [app, [...peers.values()].sort(inOrder)]));
}

// The app that is called and calls most often; '' if none does.
export function busiest(calls: Call[]): string {
  const sums = new Map<string, number>();
  for (const call of calls) {
    for (const app of [call.from, call.to].filter(isApp)) {
      sums.set(app, (sums.get(app) ?? 0) + call.per_second);
    }
  }
  return [...sums].sort((a, b) => b[1] - a[1])[0]?.[0] ?? '';
}

export const isApp = (id: string) => id.startsWith('/');

export const peerSaid = (id: string) => (isApp(id) ? id.slice(1) : id === 'outside' ? 'external' : 'others');

// "shop/cart, the world, 3 more"
export function fewSaid(peers: Peer[]): string {
  const named = peers.length > 3 ? 2 : 3;
  const more = peers.length > named ? [`${peers.length - named} more`] : [];
  return [...peers.slice(0, named).map((peer) => peerSaid(peer.id)), ...more].join(', ');
}

// "118 requests a second", "3 connections a minute"
export function rateSaid(call: Call): string {
  const [rate, unit] = call.per_second >= 1 ? [call.per_second, 'second'] : [call.per_second * 60, 'minute'];
  const number = rate >= 10 ? Math.round(rate).toLocaleString('en') : amount(rate);
  return `${number} ${number === '1' ? call.kind.replace(/s$/, '') : call.kind} a ${unit}`;
}

// "mean 4.2 ms, 99 % within 25 ms"; '' where nobody knows.
export function timeSaid({ mean_ms, p99_ms }: Call): string {
  const most = p99_ms === null ? '' : `99 % within ${amount(p99_ms)} ms`;
  return [mean_ms === null ? '' : `mean ${amount(mean_ms)} ms`, most].filter(Boolean).join(', ');
}

// In px. Ten times as often is a step thicker, so that one a minute and thousands a second have room in one picture.
export const thickness = (perSecond: number) => Math.min(12, 1.2 + 3 * Math.log10(1 + perSecond));
