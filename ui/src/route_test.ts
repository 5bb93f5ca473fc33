import assert from 'node:assert/strict';
import test from 'node:test';
import { placeOf, tabOf, to } from './route';

const odd = ['web', 'team/search/index', 'a b?c#d', '100%', 'ümlaut', '../x', '<b>'];

test('every address leads back to what it names', () => {
  for (const name of odd) {
    assert.deepEqual(placeOf(to.app(name)), { view: 'app', id: name });
    assert.deepEqual(placeOf(to.deployment(name)), { view: 'deployment', id: name });
    assert.deepEqual(placeOf(to.address(name)), { view: 'addresses', id: name });
    assert.deepEqual(placeOf(to.terminal(name)), { view: 'terminal', id: name });
    assert.deepEqual(placeOf(to.agent(name)), { view: 'agent', id: name });
    assert.deepEqual(placeOf(to.task('f-1', name)), { view: 'task', framework: 'f-1', id: name });
    assert.deepEqual(placeOf(to.task('', name)), { view: 'task', framework: '', id: name });
    assert.deepEqual(placeOf(to.znode(`/${name}`)), { view: 'coordination', path: `/${name}` });
    assert.deepEqual(placeOf(to.history(name, 'apps')), { view: 'history', text: name, half: 'apps' });
  }
  assert.deepEqual(placeOf(to.znode('/')), { view: 'coordination', path: '/' });
  assert.deepEqual(placeOf(to.history()), { view: 'history', text: '', half: '' });
});

test('what names nothing leads to the overview', () => {
  for (const hash of ['', '#', '#/', '#/apps', '#/apps/', '#/tasks', '#/nonsense/x', '#/%E0%A4%A']) {
    assert.equal(tabOf(placeOf(hash)), 'overview', hash);
  }
});
