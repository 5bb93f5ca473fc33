import assert from 'node:assert/strict';
import test from 'node:test';
import { need } from '../data/listed';
import { App, Health, Job, Version } from '../data/shapes';
import { jobOfTask } from '../data/store';
import { running } from '../views/overview';
import { store } from './page';
import { statusOf } from './versions';

const app = (state: string) => ({ running: 2, instances: 2, why: null, status: { state } }) as App;

test('the scheduler decides whether an app is healthy, whatever is running right now', () => {
  const states = ['Failed', 'Degraded', 'Pending', 'Progressing', 'FromALaterRelease', 'Healthy', 'Stopped'];
  assert.deepEqual(states.map(app).map(need), [0, 0, 1, 1, 1, 2, 2]);
});

test('an app that waits is unhealthy once the server has a condition for it', () => {
  const down = { ...app('Pending'), name: 'web', running: 0, why: { level: 'bad' } } as App;
  assert.equal(need(down), 1);
  store.facts = { health: { conditions: [{ kind: 'app', object: 'web', severity: 'critical' }] } as Health };
  assert.deepEqual([down, { ...down, name: 'db' }].map(need), [0, 1]);
  store.facts = {};
});

test('a version that is marked failed is not shown as having no failure', () => {
  const fared = { since_at_ms: 0, until_at_ms: 5000, ran: true, failures: 0 };
  assert.equal(statusOf({ at_ms: 0, fared, mark: 'failed' } as Version), 'Failed');
});

test('the task of a failed run belongs to its job', () => {
  const job = { job: { id: 'tax' }, runs: [], succeeded: [], failed: [{ tasks: [{ id: 't1' }] }] } as unknown as Job;
  assert.equal(jobOfTask([job], 't1'), 'tax');
  assert.equal(jobOfTask([job], 't2'), '');
});

test('a rolling update does not show more instances than desired as a fraction', () => {
  assert.equal(running({ ...app('Progressing'), running: 4 }), '2, 2 extra');
  assert.equal(running({ ...app('Degraded'), running: 1 }), '1 of 2');
});
