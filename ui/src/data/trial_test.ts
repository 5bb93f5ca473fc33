import assert from 'node:assert/strict';
import test from 'node:test';
import { clock } from '../words';
import { Note, Rollout, Version, WholeApp, Why } from './shapes';
import { Canary, trialOf, trialWord, wentBack } from './trial';

const now = 1_700_000_000_000;
const wanted: Canary = { weight: [10, 50], seconds: 600 };

const app = (canary: Partial<Rollout['canary']>, held = false) =>
  ({
    versions: [
      { version: 'new', number: 42 },
      { version: 'old', number: 41 },
    ],
    rollout: {
      held,
      from: 'old',
      to: 'new',
      canary: { weight: 10, step: 1, of: 2, passed: false, until_ms: 0, ...canary },
    },
  }) as unknown as WholeApp;

test('a trial says what share it has, until when, and what comes then', () => {
  const starts = trialOf(app({}), wanted, now);
  assert.equal(starts?.heading, 'v42 has 10 % of requests');
  assert.equal(starts?.text, 'Step 1 of 2: it is starting; once it has been healthy for 10 min, it gets 50 %.');
  assert.deepEqual(
    starts?.steps.map((step) => `${step.share} ${step.when}`),
    ['10 now', '50 next', '100 next'],
  );
  const until_ms = now + 47_500;
  const proves = `it is evaluated until ${clock(until_ms)}, for 48 s more; then`;
  assert.equal(trialOf(app({ until_ms }), wanted, now)?.text, `Step 1 of 2: ${proves} it gets 50 %.`);
  assert.equal(
    trialOf(app({ until_ms, weight: 50, step: 2 }), wanted, now)?.text,
    `Step 2 of 2: ${proves} it replaces v41.`,
  );
  assert.equal(
    trialOf(app({ until_ms }), { ...wanted, hold: true }, now)?.text,
    `Step 1 of 2: ${proves} it waits for promotion.`,
  );
});

test('one that needs more calls says so, also when its time is over', () => {
  const said = (count: number, until_ms: number) => {
    const answered = { count, failed: 0, mean_ms: null };
    const answers = { new: answered, former: answered, failed_percent_max: 5, count_min: 100 };
    return trialOf(app({ until_ms, answers }), wanted, now)?.text ?? '';
  };
  assert.equal(said(40, now - 1), 'Step 1 of 2: it waits for 100 requests and has received 40; then it gets 50 %.');
  assert.match(said(40, now + 9000), /for 9 s more, and it waits for 100 requests and has received 40; then/);
  assert.equal(said(100, now - 1), 'Step 1 of 2: it has passed; now it gets 50 %.');
});

test('one that is held says for what it waits, and where it goes on to', () => {
  const until_ms = now - 1000;
  const first = trialOf(app({ passed: true, until_ms }, true), wanted, now);
  assert.equal(first?.text, `Step 1 of 2: it has passed and is waiting for promotion since ${clock(until_ms)}.`);
  assert.equal(first?.goOn.label, 'Promote to 50 %');
  assert.equal(first?.back.label, 'Roll back to v41');
  // The next leading scheduler does not know since when.
  const last = trialOf(app({ passed: true, weight: 50, step: 2 }, true), wanted, now);
  assert.equal(last?.text, 'Step 2 of 2: it has passed and is waiting for promotion.');
  assert.equal(last?.goOn.label, 'Promote to all requests');
  // Somebody held it before it has proven itself.
  const early = trialOf(app({ until_ms: now + 9000 }, true), wanted, now);
  assert.match(early?.text ?? '', /it is paused, and keeps this share/);
  assert.equal(early?.goOn.label, 'Resume');
});

test('what is not known of a trial is not made up', () => {
  for (const told of [null, { weight: 20 }, { weight: [20, 50] }]) {
    const trial = trialOf(app({ passed: true }, true), told, now);
    assert.equal(trial?.goOn.label, 'Promote to a larger share');
    assert.deepEqual(
      trial?.steps.map((step) => step.share),
      [10, 100],
    );
  }
  const nameless = trialOf({ ...app({}), versions: [] }, wanted, now);
  assert.equal(nameless?.back.label, 'Roll back to the previous version');
  assert.equal(trialOf({ ...app({}), rollout: null }, wanted, now), null);
  // A scheduler of an earlier release, or a change without a trial.
  assert.equal(trialOf({ ...app({}), rollout: { held: false } as Rollout }, wanted, now), null);
});

test('one that failed says why it went back, until something else is changed', () => {
  const failed = 'the new version failed with its share of the calls (exit status 3)';
  const notes = [
    { kind: 'ended', at_ms: 1999, text: 'exit status 3' },
    { kind: 'went_back', at_ms: 2001, text: failed },
  ] as Note[];
  const versions = [{ at_ms: 2000, by: 'synod' }, { at_ms: 1000, by: 'ann@desk' }] as Version[];
  assert.equal(wentBack({ notes, versions }), `it was rolled back automatically, because ${failed}`);
  // The note is written when the rollback is decided, which can be before the version is stored.
  const storedLater = [{ at_ms: 2005, by: 'synod' } as Version, ...versions.slice(1)];
  assert.equal(wentBack({ notes, versions: storedLater }), `it was rolled back automatically, because ${failed}`);
  const untold = 'it was rolled back automatically';
  assert.equal(wentBack({ notes, versions: [{ at_ms: 3000, by: 'synod' } as Version, ...versions] }), untold);
  assert.equal(wentBack({ notes, versions: [{ at_ms: 2000, by: 'ann@desk' } as Version] }), '');
  assert.equal(wentBack({ notes: [], versions }), untold);
});

test('a list has a word for it', () => {
  const word = (kind: string) => trialWord({ why: { kind } as Why });
  assert.deepEqual(['canary', 'held', 'changing'].map(word), ['canary', 'paused', '']);
  assert.equal(trialWord({ why: null }), '');
});
