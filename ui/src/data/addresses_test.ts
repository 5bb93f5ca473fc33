import assert from 'node:assert/strict';
import test from 'node:test';
import { Addressed, Directory, Endpoint, outside, typed, whyNobody } from './addresses';

const app = (more: Partial<Addressed> = {}): Addressed => ({
  app: '/shop/db',
  name: 'db.shop',
  ports: [{ number: 5432, protocol: 'tcp' }],
  labels: {},
  instances: [],
  ...more,
});
const instance = (state: Endpoint['state'], address = '10.0.0.1'): Endpoint => ({
  id: 'a',
  host: 'h1',
  address,
  ports: [31000],
  state,
});

test('an address is what others type', () => {
  assert.equal(typed(app()), 'db.shop.synod:5432');
  assert.equal(typed(app({ ports: [] })), 'db.shop.synod');
  assert.equal(typed(app({ ports: [{ number: 0, protocol: 'tcp' }] })), 'db.shop.synod');
});

test('from outside an app has the hosts of its labels', () => {
  assert.deepEqual(outside(app()), []);
  assert.deepEqual(outside(app({ labels: { ingress: 'a.org, b.org/x' } })), ['a.org', 'b.org/x']);
  assert.deepEqual(outside(app({ labels: { HAPROXY_0_VHOST: 'c.org', HAPROXY_0_PATH: '/y' } })), ['c.org/y']);
});

test('a name without an address has a reason', () => {
  assert.equal(whyNobody(app({ instances: [instance('healthy')] })), '');
  assert.equal(whyNobody(app()), 'no instance is running');
  for (const [state, why] of [
    ['starting', /starting/],
    ['unhealthy', /checks/],
    ['draining', /stopping/],
  ] as const) {
    assert.match(whyNobody(app({ instances: [instance(state)] })), why);
  }
  assert.match(whyNobody(app({ instances: [instance('healthy', '')] })), /no master has reported/);
});

test('the table is what its stream has told, and never a part of it', () => {
  const directory = new Directory();
  const take = (event: string, ...apps: unknown[]) => directory.take(event, JSON.stringify({ apps }));
  const said = () =>
    [...(directory.rows?.values() ?? [])].map((row) => `${typed(row)} ${row.instances.map((one) => one.state).join()}`);
  take('table');
  take('apps', { ...app(), instances: [{ id: 'a', state: 'healthy' }] });
  take('change', { app: '/shop/db', instances: [{ id: 'b', state: 'starting' }] });
  assert.deepEqual(said(), []);
  take('complete');
  assert.deepEqual(said(), ['db.shop.synod:5432 healthy,starting']);
  take('change', { app: '/shop/db', instances: [{ id: 'b', state: 'draining' }], ended: ['a'] });
  assert.deepEqual(said(), ['db.shop.synod:5432 draining']);
  // Another app of that name.
  take('change', { app: '/shop/db', gone: true, ports: [], labels: {} }, { app: '/a/b', ports: [], labels: {} });
  assert.deepEqual(said(), ['db.shop.synod ', 'b.a.synod ']);
  take('change', { app: '/a/b', gone: true });
  take('table');
  assert.deepEqual(said(), ['db.shop.synod ']);
  take('complete');
  assert.deepEqual(said(), []);
});
