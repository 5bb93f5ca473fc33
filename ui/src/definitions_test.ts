import assert from 'node:assert/strict';
import test from 'node:test';
import { calledAt, definitionOf, parsed } from './definitions';

test('of a definition only what somebody chose is shown', () => {
  const told = {
    id: '/web',
    cmd: 'sleep 1',
    cpus: 0.1,
    instances: 2,
    gpus: 0,
    executor: '',
    env: {},
    labels: null,
    constraints: [],
    networks: [{ mode: 'host' }],
    backoffFactor: 1.15,
    killSelection: 'OLDEST_FIRST',
    ports: [10000],
    tasks: [{}],
    version: '2026',
    portDefinitions: [{ port: 10000, protocol: 'tcp' }],
  };
  assert.deepEqual(Object.keys(definitionOf(told)), [
    'id',
    'cmd',
    'cpus',
    'instances',
    'killSelection',
    'portDefinitions',
  ]);
  assert.deepEqual(definitionOf({ instances: 0 }), { instances: 0 });
  const byCommand = { backoffFactor: 2, maxLaunchDelaySeconds: 60, portDefinitions: [] };
  assert.deepEqual(definitionOf(byCommand), byCommand);
});

test('an app is called by its name and the ports that never change', () => {
  assert.equal(calledAt('shop/web', { portDefinitions: [{ port: 80 }] }), 'web.shop.synod:80');
  const container = { portMappings: [{ containerPort: 5432, servicePort: 5433 }] };
  assert.equal(calledAt('db', { container }), 'db.synod:5433');
  assert.equal(calledAt('db', {}), '');
  assert.equal(calledAt('db', null), '');
});

test('what is no JSON is said to be none', () => {
  assert.throws(() => parsed('{"cpus": }'), /Invalid JSON/);
  for (const text of ['null', '[]', '3']) {
    assert.throws(() => parsed(text), /must be an object/);
  }
});
