import assert from 'node:assert/strict';
import test from 'node:test';
import { Agent } from './shapes';
import { mountsOf, StatefulApp, Stored, volumesOf } from './volumes';

const agents = new Map([
  ['S1', { name: 'a1', state: 'active' } as Agent],
  ['S2', { name: 'a2', state: 'unreachable' } as Agent],
]);
const home = (instance: number, agent_id: string, has_task: boolean) =>
  ({ instance, agent_id, agent: agent_id, reservation: 'new', has_task });
const listed = (app: Partial<StatefulApp>, stored: Stored[]) =>
  volumesOf([{ app: 'shop/db', persistent: [], parameters: null, homes: [], ...app }], agents, new Map([['S1', stored]]))
    .map((one) => [one.name, one.instance, one.state, one.size_bytes]);

test('mounts are read from both parameters of Docker', () => {
  const parameters = [
    ['volume', 'db:/data:ro'],
    ['volume', '/cache'],
    ['mount', 'type=bind,src=/srv,dst=/www'],
    ['mount', 'type=tmpfs,target=/tmp'],
    ['hostname', 'a:b'],
  ].map(([key, value]) => ({ key, value }));
  assert.deepEqual(mountsOf(parameters), [['db', '/data'], ['', '/cache'], ['/srv', '/www']]);
});

test('a volume that was set aside is not taken for the one in use', () => {
  const stored = [
    { volume: 'persistent/synod/shop_db.1.aa-1.data', size_bytes: 1, reservation: 'old' },
    { volume: 'persistent/synod/shop_db.1.aa-2.data', size_bytes: 2, reservation: 'new' },
  ];
  const homes = [home(1, 'S1', false), home(1, 'S1', true), home(2, 'S2', true), home(3, '', false)];
  assert.deepEqual(listed({ persistent: [{ path: 'data' }], homes }, stored), [
    ['data', 1, 'in use', 2],
    ['data', 2, 'unavailable', undefined],
    ['shop_db.1.aa-1.data', 0, 'set aside', 1],
  ]);
});

test('named volumes are listed with and without an app, and host paths are not', () => {
  const parameters = ['db:/a', 'db:/b', '/srv:/c'].map((value) => ({ key: 'volume', value }));
  const stored = ['db', 'left', 'db@set-aside-1'].map((name) => ({ volume: `volumes/${name}`, size_bytes: 5 }));
  assert.deepEqual(listed({ parameters, homes: [home(1, 'S1', false)] }, stored), [
    ['db', 1, 'idle', 5],
    ['left', 0, 'no app', 5],
    ['db@set-aside-1', 0, 'set aside', 5],
  ]);
});
