import assert from 'node:assert/strict';
import test from 'node:test';
import { withLineEndsOf } from './znodes';

test('lines that were not edited keep their ends', () => {
  const ends = ['\r\n', '\n', '\r'];
  for (const [a, b, c] of ends.flatMap((a) => ends.flatMap((b) => [...ends, ''].map((c) => [a, b, c])))) {
    const before = `one${a}two${b}three${c}`;
    const shown = before.replace(/\r\n?/g, '\n');
    assert.equal(withLineEndsOf(before, shown), before);
    assert.equal(withLineEndsOf(before, shown.replace('one', '1\nnew')), `1${a}new${a}two${b}three${c}`);
  }
});
