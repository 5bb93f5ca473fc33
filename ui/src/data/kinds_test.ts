import assert from 'node:assert/strict';
import test from 'node:test';
import { definitionOf } from '../definitions';
import { followsOf, Planned } from '../plan';
import { running } from '../views/overview';
import { limitSaid, memoryLimitOf, memorySaid } from './kinds';
import { App } from './shapes';

const app = (more: Partial<App>) => ({ instances: 2, running: 0, mem: 32, ...more }) as App;

test('a global app is sent back without a number of instances', () => {
  assert.deepEqual(definitionOf({ mode: 'global', instances: 3, cmd: 'x' }), { mode: 'global', cmd: 'x' });
});

test('a global app without instances was not stopped', () => {
  assert.equal(running(app({ global: true, instances: 0 })), 'no matching node');
});

test('completed instances are not missing', () => {
  assert.equal(running(app({ completed: 2 })), 'completed');
  assert.equal(running(app({ completed: 1, running: 1 })), '1, 1 completed');
  assert.equal(running(app({ completed: 1 })), '0 of 1, 1 completed');
});

test('an instance that was scaled away and keeps its volume has not completed', () => {
  assert.equal(running(app({ instances: 1, running: 1, states: { finished: 1 } })), '1');
});

test('only a volume is given as the reason of an update without overlap', () => {
  const plan = { instances: { before: 1, after: 1 }, replaced: 1, ends_first: true } as Planned;
  assert.match(followsOf(plan)[0], /share a volume/);
  assert.doesNotMatch(followsOf({ ...plan, stops_first: true })[0], /volume/);
  assert.deepEqual(followsOf(plan, true), ['It runs again with the new definition.']);
});

test('memory is compared with the limit, not with the request', () => {
  const limits = [undefined, 256, 'unlimited' as const].map((mem_limit) => memoryLimitOf(app({ mem_limit })));
  assert.deepEqual(limits.map(limitSaid), ['limit 32 MiB', 'limit 256 MiB', 'no limit']);
  assert.deepEqual(limits.map((limit) => memorySaid(20, limit)), ['20 of 32 MiB', '20 of 256 MiB', '20 MiB']);
});
