import assert from 'node:assert/strict';
import test from 'node:test';
import { measuresOf } from './measures';
import { Answered } from './shapes';

const of = (count: number, failed: number, mean_ms: number | null = null): Answered => ({ count, failed, mean_ms });
const measures = (former: Answered, fresh: Answered, count_min = 0) =>
  measuresOf({ former, new: fresh, failed_percent_max: 5, count_min });

test('the limit lies above the share of the former version, on the same scale', () => {
  const [, failed] = measures(of(100, 5), of(40, 1));
  assert.deepEqual(failed.former, { said: '5 %', at: 0.5 });
  assert.deepEqual(failed.new, { said: '2.5 %', at: 0.25 });
  assert.deepEqual([failed.limit, failed.verdict, failed.worse], [1, 'within the limit of 10 %', false]);
});

test('what is beyond the limit stays on the scale', () => {
  const [, failed] = measures(of(100, 0), of(10, 2));
  assert.deepEqual([failed.new.at, failed.limit], [1, 0.25]);
  assert.deepEqual([failed.verdict, failed.worse], ['above the limit of 5 %', true]);
});

test('without calls nothing is drawn as good', () => {
  const [calls, failed, ...more] = measures(of(0, 0), of(0, 0), 1000);
  assert.equal(calls.verdict, '1,000 required');
  assert.deepEqual(failed.new, { said: 'unknown', at: null });
  assert.equal(failed.verdict, 'the limit is 5 %');
  assert.deepEqual(more, []);
});

test('times are compared where both are known', () => {
  const verdict = (before: number | null, after: number | null) =>
    measures(of(9, 0, before), of(9, 0, after))[2].verdict;
  assert.equal(verdict(180, 412), '2.3 times as slow');
  assert.equal(verdict(3.9, 4.2), 'as before');
  assert.equal(verdict(10, 5), '2 times as fast');
  assert.equal(verdict(10, null), '');
});
