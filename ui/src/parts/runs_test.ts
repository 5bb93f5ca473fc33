import assert from 'node:assert/strict';
import test from 'node:test';
import { Version } from '../data/shapes';
import { doneSaid, stoppedAt } from './last_change';
import { heightOf, Run, runSaid, withoutLastLine } from './runs';

const run: Run = {
  number: 3,
  task_id: 't3',
  agent_id: 'S1',
  agent: 'a1',
  version: 2,
  started_at_ms: 10_000,
  ended_at_ms: 90_000,
  failed: true,
  how: 'exit status 1',
  last_lines: ['loads', 'giving up'],
};
const version = (changes: Version['changes'], more = {}): Version => ({
  version: 'v',
  number: 14,
  first: false,
  at_ms: 1,
  by: 'ci',
  kind: 'config',
  runs: true,
  changes,
  ...more,
});

test('a run that lived longer is drawn higher, within its row', () => {
  const heights = [0, 1000, 60_000, 3_600_000, 86_400_000, 864_000_000].map(heightOf);
  assert.deepEqual(
    heights,
    [...heights].sort((a, b) => a - b),
  );
  assert.ok(heights[0] >= 5 && heights[5] <= 20 && heights[3] > heights[2]);
});

test('a run says how it went', () => {
  assert.match(runSaid(run, 0), /^Run 3 failed at .* after 80 s, exit status 1$/);
  assert.equal(runSaid({ ...run, ended_at_ms: 0 }, 14_000), 'Run 3 has been running for 4 s');
  assert.match(runSaid({ ...run, started_at_ms: 0, how: '' }, 0), / before it ran$/);
});

test('the last line is said once', () => {
  assert.equal(withoutLastLine('exit status 1; it printed last: giving up; it runs', run.last_lines), 'exit status 1; it runs');
  assert.equal(withoutLastLine('exit status 1', []), 'exit status 1');
});

test('the last change is told in words, and how many a stopped app had', () => {
  const scale = (from: string, to: string) => version([{ field: 'instances', from, to }], { kind: 'scale' });
  assert.equal(doneSaid(scale('3', '0')), 'ci stopped it');
  assert.equal(doneSaid(scale('0', '3')), 'ci started 3 instances');
  assert.equal(doneSaid(scale('1', '2')), 'ci scaled it from 1 to 2');
  assert.equal(doneSaid(version([])), 'ci restarted it');
  assert.equal(doneSaid(version([{ field: 'env.A', from: '1', to: '2' }])), 'ci updated it to v14: env.A 1 → 2');
  assert.equal(doneSaid(version([], { first: true, by: undefined })), 'somebody started it');
  assert.equal(stoppedAt({ instances: 0, versions: [scale('3', '0')] }), 3);
  assert.equal(stoppedAt({ instances: 2, versions: [scale('3', '2')] }), 0);
});
