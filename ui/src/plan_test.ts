import assert from 'node:assert/strict';
import test from 'node:test';
import { Version } from './data/shapes';
import { againSaid, followsOf, goSaid, Planned } from './plan';

const planned = (before: number, after: number, replaced: number, more: Partial<Planned> = {}): Planned => ({
  action: replaced ? 'replace' : 'scale',
  fields: [],
  instances: { before, after },
  replaced,
  ends_first: false,
  ...more,
});

test('what follows from a change is told in sentences', () => {
  assert.deepEqual(followsOf(planned(3, 5, 3)), [
    '3 instances replaced: each new one must be ready before an old one stops.',
    '2 instances started.',
  ]);
  assert.match(followsOf(planned(3, 5, 3, { ends_first: true }))[0], /each old one stops before its replacement starts/);
  assert.deepEqual(followsOf(planned(3, 2, 0)), ['1 instance stopped.']);
});

test('the button counts', () => {
  assert.equal(goSaid(planned(3, 40, 3)), 'Update 3 instances, start 37');
  assert.equal(goSaid(planned(3, 1, 1)), 'Update 1 instance, stop 2');
  assert.equal(goSaid(planned(0, 2, 0, { action: 'create' })), 'Start 2 instances');
  assert.equal(goSaid(planned(2, 2, 0, { action: 'update' })), 'Apply');
  assert.equal(goSaid(planned(2, 2, 0, { action: 'none' })), '');
});

const day = 86_400_000;
const version = (number: number, at_ms: number, more: Partial<Version>): Version => ({
  version: '',
  number,
  first: false,
  at_ms,
  kind: 'config',
  runs: false,
  changes: [],
  ...more,
});

test('who takes a value back that was there before is told so', () => {
  const changes = [{ field: 'env.REGION', from: 'eu', to: 'us' }];
  const before = version(13, 80 * day, { fared: { since_at_ms: 80 * day, until_at_ms: 90 * day, ran: true, failures: 0 } });
  const versions = [version(14, 90 * day, { changes }), before];
  const field = { path: 'env.REGION', after: 'eu' };
  assert.equal(againSaid(field, versions), 'REGION is the same as in v13, which never failed.');
  assert.equal(againSaid(field, [versions[0], { ...before, fared: null }]), 'REGION is the same as in v13.');
  assert.equal(againSaid({ path: 'env.REGION', after: 'asia' }, versions), '');
});
