import assert from 'node:assert/strict';
import test from 'node:test';
import { byGreatest, lacks, namesSaid, placeOfJob, rightAt } from './rights';
import { Me } from './shapes';

const places = [
  { place: '/', right: 'see' },
  { place: '/shop', right: 'change' },
  { place: '/shop/db', right: 'own' },
];
const me = (more = {}) => ({ who: { name: 'ann', rights: 'on', places, ...more } }) as unknown as Me;

test('the nearest place above counts, part by part', () => {
  const at = (place: string) => rightAt(me(), place);
  assert.deepEqual(['/shop', '/shop/web', '/shop/db/a', '/shopping/web'].map(at), ['change', 'change', 'own', 'see']);
  assert.equal(at(placeOfJob('shop.report')), 'change');
  assert.equal(lacks(me(), 'change', '/shop/web'), '');
  assert.equal(lacks(me(), 'enter', '/shop/web'), 'ann may change /shop/web, not enter it');
});

test('the page refuses nothing of which the master has said nothing', () => {
  for (const viewer of [null, me({ rights: 'rehearse' }), me({ places: [] }), me({ places: undefined })]) {
    assert.equal(lacks(viewer, 'own', '/pay/db'), '');
  }
});

test('everybody is named once, at their greatest right', () => {
  const who = [['gil', '@shop', 'ci', 'olga'], ['@shop', 'ci', 'olga'], ['@shop', 'ci', 'olga'], ['olga'], ['olga']];
  assert.deepEqual(
    byGreatest(who).map(([right, names]) => `${right}: ${namesSaid(names)}`),
    ['own: olga', 'change: @shop and ci', 'see: gil'],
  );
});
