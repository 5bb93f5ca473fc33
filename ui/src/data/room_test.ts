import assert from 'node:assert/strict';
import test from 'node:test';
import { leavingSaid, roomSaid, roomsFor } from './room';
import { Agent, Task } from './shapes';

const agent = (name: string, cpus: number, taken: number, state = 'active') =>
  ({
    name,
    state,
    total: { cpus, mem: 1000, disk: 0, ports: '[31000-31003]' },
    allocated: { cpus: taken, mem: 0, disk: 0, ports: taken ? '[31000-31001]' : '[]' },
  }) as unknown as Agent;

test('room is counted by what is scarcest on each agent', () => {
  const agents = [agent('a1', 4, 1), agent('a2', 2, 0), agent('a3', 8, 0, 'draining')];
  assert.deepEqual(roomsFor({ cpus: 1, mem: 100 }, agents), { count: 5, agents: ['a1', 'a2'] });
  assert.deepEqual(roomsFor({ cpus: 0.1, mem: 400 }, agents), { count: 4, agents: ['a1', 'a2'] });
  assert.deepEqual(roomsFor({ cpus: 0.1, mem: 1, ports: 2 }, agents), { count: 3, agents: ['a1', 'a2'] });
  // Every agent has a port of that number once, if nobody has it.
  assert.deepEqual(roomsFor({ cpus: 0.1, mem: 1, ports: 1, fixed_ports: [31001] }, agents), {
    count: 1,
    agents: ['a2'],
  });
});

test('what there is room for is said in a sentence', () => {
  assert.equal(roomSaid(0, { count: 0, agents: [] }), '');
  assert.equal(roomSaid(2, { count: 5, agents: ['a1', 'a2'] }), 'There is capacity on a1 and a2.');
  assert.equal(roomSaid(1, { count: 1, agents: ['a1'] }), 'There is capacity on a1.');
  assert.match(roomSaid(2, { count: 9, agents: ['a1', 'a2', 'a3', 'a4', 'a5', 'a6'] }), /a4 and 2 more/);
  assert.equal(roomSaid(999_997, { count: 15, agents: ['a1'] }), 'Capacity for only 15 more: 999,982 would be pending.');
  assert.match(roomSaid(1, { count: 0, agents: [] }), /No agent has capacity/);
});

test('what an agent has is told where it goes', () => {
  const task = (name: string, cpus: number) => ({ name, cpus, mem: 10, ports: [] }) as unknown as Task;
  const others = [agent('a1', 2, 0)];
  assert.deepEqual(leavingSaid([], others), []);
  assert.deepEqual(leavingSaid([task('web.1', 1), task('web.2', 1)], others), [
    '2 tasks move, each once its replacement is ready.',
  ]);
  assert.deepEqual(leavingSaid([task('web.1', 1.5), task('web.2', 1.5), task('db.1', 3)], others), [
    '3 tasks move, each once its replacement is ready.',
    'No other agent has capacity for 1 of web now: it stays until there is.',
    'No other agent has capacity for 1 of db now: it stays until there is.',
  ]);
});
