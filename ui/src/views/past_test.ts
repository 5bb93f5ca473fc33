import assert from 'node:assert/strict';
import test from 'node:test';
import { Instance, Note, Version } from '../data/shapes';
import { intervals, marksOf, shortages, wantedAt } from './past';

const note = (at_ms: number, kind: string, task_id: string): Note => ({
  sequence: 0,
  at_ms,
  task: `${task_id}?`,
  task_id,
  agent_id: '',
  kind,
  text: kind,
});
const scaled = (at_ms: number, from: string, now: string): Version => ({
  version: String(at_ms),
  at_ms,
  kind: 'scale',
  runs: true,
  changes: [{ field: 'instances', from, to: now }],
});

test('a launch runs from its running to its end', () => {
  const notes = [
    note(1, 'ended', 'old'),
    note(2, 'launched', 'a'),
    note(5, 'running', 'a'),
    note(9, 'ended', 'a'),
    note(9, 'launched', 'b'),
    note(10, 'ended', 'b'),
  ];
  const tasks = [{ phase: 'running', task_id: 'c', started_at_ms: 3 } as Instance];
  assert.deepEqual(intervals(notes, tasks), [
    { begin: -Infinity, end: 1 },
    { begin: 5, end: 9 },
    { begin: 10, end: 10 },
    { begin: 3, end: Infinity },
  ]);
});

test('how many were wanted follows the changes back', () => {
  const versions = [scaled(10, '1', '3'), scaled(20, '3', '2')];
  assert.deepEqual(
    [5, 10, 15, 20, 25].map((at) => wantedAt(at, 2, versions)),
    [1, 3, 3, 2, 2],
  );
});

test('fewer than wanted is told, more is not', () => {
  const ran = [
    { begin: 0, end: Infinity },
    { begin: 0, end: 40 },
    { begin: 60, end: Infinity },
  ];
  assert.deepEqual(shortages(ran, 2, [], 0, 100), [{ begin: 40, end: 60 }]);
  // Scaled from 1 to 2 at 50: one was enough until then.
  assert.deepEqual(shortages(ran, 2, [scaled(50, '1', '2')], 0, 100), [{ begin: 50, end: 60 }]);
});

test('the time before the first note is told as not known', () => {
  const app = { name: 'web', instances: 2, running: 2, notes: [], tasks: [] as Instance[], versions: [] };
  const spans = (of: typeof app & { since_at_ms?: number }) =>
    marksOf(of, 0, 100_000).map((mark) => [mark.kind, mark.at_ms, mark.until_ms]);
  assert.deepEqual(spans(app), [['unknown', 0, 100_000]]);
  assert.deepEqual(spans({ ...app, since_at_ms: -5 }), [], 'it has been so since before');
  assert.deepEqual(spans({ ...app, running: 1, since_at_ms: 90_000 }), [
    ['miss', 90_000, 100_000],
    ['unknown', 0, 90_000],
  ]);
});

test('the short gaps of a crash loop are drawn, and that of a start is not', () => {
  const notes = [0, 9000, 18_000].flatMap((at, run) =>
    [
      { at_ms: at, kind: 'launched' },
      { at_ms: at + 100, kind: 'running' },
      { at_ms: at + 8000, kind: 'ended' },
    ].map((one) => ({ ...one, task: 'web.1', task_id: `run ${run}`, text: 'exit status 1' }) as Note),
  );
  const marks = marksOf({ name: 'web', instances: 1, running: 0, notes, tasks: [] }, 0, 26_500);
  assert.deepEqual(
    marks.map((mark) => `${mark.kind} ${mark.at_ms} ${mark.until_ms}`),
    ['miss 8000 9100', 'miss 17000 18100', 'miss 26000 26500'],
  );
});
