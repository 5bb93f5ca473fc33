import assert from 'node:assert/strict';
import test from 'node:test';
import { running, sentence } from '../views/overview';
import { need, withEnsembles, withProjects } from './listed';
import { App, Ensemble } from './shapes';

const app = (name: string, state: string, more: Partial<App> = {}) =>
  ({ name, instances: 1, running: state === 'Healthy' ? 1 : 0, why: null, status: { state }, ...more }) as App;
const service = (name: string, state: string, more: Partial<App> = {}) => app(name, state, { project: 'p', ...more });
const members = (...states: string[]) => states.map((state, at) => app(`zk/member-${at}`, state, { ensemble: 'zk' }));

test('the services of a project are one row, and other apps of its group are not part of it', () => {
  const apps = [service('a/migrate', 'Stopped', { completed: 1 }), service('a/web', 'Healthy'), app('a/own', 'Healthy')];
  const rows = withProjects([...apps, service('b/web', 'Healthy')]);
  assert.deepEqual(rows.map((row) => row.name), ['a/own', 'a', 'b']);
  assert.equal(rows[1].status?.state, 'Healthy');
  assert.equal(running(rows[1]), '1, 1 completed');
});

test('a project with a service that is down is unhealthy, although others run', () => {
  const db = service('a/db', 'Failed');
  const [row] = withProjects([service('a/web', 'Healthy'), db]);
  assert.equal(need(row), 0);
  assert.equal(row.of?.worst, db);
});

test('an ensemble counts once, with its own state', () => {
  const known = [{ name: 'zk', state: 'Degraded', message: 'member 1 is down' } as Ensemble];
  const rows = withEnsembles(members('Healthy', 'Failed', 'Healthy'), known);
  assert.deepEqual(rows.map((row) => [row.name, row.status?.state, row.why?.text, running(row)]), [
    ['zk', 'Degraded', 'member 1 is down', '2 of 3'],
  ]);
  assert.equal(sentence(rows), 'One app is unhealthy');
});

test('an ensemble is healthy only if both it and its members say so', () => {
  const known = (state: string) => [{ name: 'zk', state, message: '' } as Ensemble];
  assert.equal(need(withEnsembles(members('Healthy', 'Failed'), known('Healthy'))[0]), 0);
  assert.equal(need(withEnsembles(members('Healthy'), known('Failed'))[0]), 0);
  assert.equal(need(withEnsembles(members('Healthy'), known('Healthy'))[0]), 2);
});
