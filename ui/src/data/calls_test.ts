import assert from 'node:assert/strict';
import test from 'node:test';
import { busiest, Call, fewSaid, peersOf, rateSaid, thickness, timeSaid } from './calls';

const call = (from: string, to: string, per_second: number, more: Partial<Call> = {}): Call => ({
  from,
  to,
  kind: 'requests',
  count: per_second * 60,
  failed: 0,
  per_second,
  mean_ms: null,
  p99_ms: null,
  ...more,
});

const calls = [
  call('/cart', '/web', 2),
  call('outside', '/web', 3),
  call('/cart', '/web', 2, { kind: 'connections' }),
  call('', '/web', 1),
  call('/web', '/db', 5),
];

test('a pair stands once with both its kinds, the busiest first', () => {
  const callers = peersOf(calls, 'to').get('/web') ?? [];
  assert.deepEqual(
    callers.map((peer) => [peer.id, peer.perSecond, peer.calls.length]),
    [
      ['/cart', 4, 2],
      ['outside', 3, 1],
      ['', 1, 1],
    ],
  );
  assert.equal(fewSaid(callers), 'cart, external, others');
  assert.equal(fewSaid([...callers, ...callers]), 'cart, external, 4 more');
  assert.equal(fewSaid(peersOf(calls, 'from').get('/web') ?? []), 'db');
  assert.equal(peersOf(calls, 'from').get('/db'), undefined);
});

test('only an app can be the busiest', () => {
  assert.equal(busiest(calls), '/web');
  assert.equal(busiest([call('outside', '/a', 2), call('outside', '/b', 3)]), '/b');
  assert.equal(busiest([]), '');
});

test('rates and times are said as people read them, and not made up', () => {
  assert.equal(rateSaid(call('', '/a', 1180.4)), '1,180 requests a second');
  assert.equal(rateSaid(call('', '/a', 2.5)), '2.5 requests a second');
  assert.equal(rateSaid(call('', '/a', 1 / 60, { kind: 'connections' })), '1 connection a minute');
  assert.equal(timeSaid(call('', '/a', 1, { mean_ms: 4.21, p99_ms: 25 })), 'mean 4.2 ms, 99 % within 25 ms');
  assert.equal(timeSaid(call('', '/a', 1, { mean_ms: 4.21 })), 'mean 4.2 ms');
  assert.equal(timeSaid(call('', '/a', 1)), '');
});

test('the more often, the thicker, within bounds', () => {
  const widths = [0, 1, 10, 100, 1000].map(thickness);
  assert.ok(widths.every((width, at) => width > (widths[at - 1] ?? 1)));
  assert.equal(thickness(1e9), 12);
});
