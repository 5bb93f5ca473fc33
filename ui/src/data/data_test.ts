import assert from 'node:assert/strict';
import test from 'node:test';
import { wordsOf } from './ask';
import { takeEvents } from './events';
import { Change, Task } from './shapes';
import { appOf, hasQuorum, Store } from './store';

// The same numbers each time.
function dice(seed: number): (sides: number) => number {
  let state = seed;
  return (sides) => {
    state = (state * 1103515245 + 12345) % 2147483648;
    return Math.floor((state / 2147483648) * sides);
  };
}

const task = (id: string) => ({ id, name: id, state: 'TASK_RUNNING' }) as Task;
const change = (more: Partial<Change>): Change => ({
  number: 'n',
  whole: false,
  now_at_ms: 5000,
  set: {},
  gone: {},
  ...more,
});

test('events of a stream are the same however its bytes are cut', () => {
  const stream = ': hello\n\nid: 1\ndata: {"a":\ndata: 1}\n\nid: 2\r\ndata: two\r\n\r\n: beat\n\ndata: three\n\n';
  for (let seed = 1; seed <= 200; ++seed) {
    const roll = dice(seed);
    const events: string[] = [];
    let rest = '';
    for (let at = 0; at < stream.length;) {
      const next = at + 1 + roll(12);
      const taken = takeEvents(rest + stream.slice(at, next));
      events.push(...taken.events.map((event) => event.data));
      rest = taken.rest;
      at = next;
    }
    assert.deepEqual(events, ['{"a":\n1}', 'two', 'three'], `seed ${seed}`);
  }
});

test('rows are replaced, removed, and forgotten with a whole picture', () => {
  let told = 0;
  const store = new Store(() => 1000);
  store.subscribe(() => ++told);
  store.apply(
    change({
      whole: true,
      set: { tasks: { a: task('a'), b: task('b') }, facts: { health: { ok: true, trouble: '', text: '' } } },
    }),
  );
  const kept = store.rows.tasks.get('a');
  store.apply(
    change({
      number: 'm',
      set: { tasks: { b: { ...task('b'), state: 'TASK_FAILED' } }, used: { a: [1, 2] } },
      gone: { tasks: [] },
    }),
  );
  assert.equal(store.rows.tasks.get('a'), kept);
  assert.equal(store.rows.tasks.get('b')?.state, 'TASK_FAILED');
  assert.deepEqual(store.samples.get('a'), [{ at_ms: 5000, cpus: 1, mem: 2 }]);
  assert.equal(store.now(), 5000);
  store.apply(change({ gone: { tasks: ['a'] } }));
  assert.deepEqual([...store.rows.tasks.keys()], ['b']);
  assert.equal(store.samples.size, 0);
  store.apply(change({ whole: true }));
  assert.equal(store.rows.tasks.size, 0);
  assert.equal(store.facts.health, undefined);
  assert.equal(told, 4);
});

test('a whole that comes in parts is shown with its last', () => {
  let told = 0;
  const store = new Store(() => 1000);
  store.subscribe(() => ++told);
  store.apply(change({ whole: true, more: true, set: { tasks: { a: task('a') } } }));
  assert.deepEqual([told, store.line], [0, 'loading']);
  store.apply(change({ set: { tasks: { b: task('b') } } }));
  assert.deepEqual([told, store.line, store.rows.tasks.size], [1, 'live', 2]);
});

test('the last picture stays while no master answers', () => {
  const store = new Store(() => 1000);
  store.apply(change({ set: { tasks: { a: task('a') } } }));
  store.put('silent', 'gone');
  assert.equal(store.rows.tasks.size, 1);
  assert.equal(store.line, 'silent');
});

test('apps are called after their tasks', () => {
  assert.equal(appOf('team/web.12'), 'team/web');
  assert.equal(appOf('a.b.1'), 'a.b');
  assert.equal(appOf('batch'), '');
});

test('half of the voters are no quorum', () => {
  const quorum = { alive: 1, of: 2, leader: 'c1', zxid: '', znodes: 0, sessions: 0, fsync_p99_ms: 0 };
  assert.equal(hasQuorum({ quorum }), false);
  assert.equal(hasQuorum({ quorum: { ...quorum, alive: 2 } }), true);
  assert.equal(hasQuorum({ quorum: { ...quorum, alive: 2, leader: '' } }), false);
});

test('refusals are told in their own words', () => {
  assert.equal(wordsOf('{"message": "App is locked"}', 409), 'App is locked');
  assert.equal(wordsOf('{"message": "bad", "details": [{"path": "/cpus"}]}', 422), 'bad ([{"path":"/cpus"}])');
  const details = [{ path: '/web/cpus', errors: ['error.min'] }, { path: '/web/cmd', errors: ['is empty'] }];
  assert.equal(wordsOf(JSON.stringify({ message: 'Invalid JSON', details }), 422), 'web.cpus is too small, web.cmd is empty');
  assert.equal(wordsOf('No leader elected\n', 503), 'No leader elected');
  assert.equal(wordsOf('', 500), 'HTTP status 500');
});
