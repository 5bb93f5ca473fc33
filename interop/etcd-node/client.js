// client.js LEADER_URL UNUSED_PEER_URL
const assert = require('assert');
const { once } = require('events');
const { Etcd3, EtcdLockFailedError } = require('etcd3');

async function useKeys(client) {
  const watcher = await client.watch().prefix('a').create();
  const seen = once(watcher, 'put');
  await client.put('a').value('1');
  assert.equal((await seen)[0].value.toString(), '1');
  await watcher.cancel();

  const swap = () => client.if('a', 'Value', '==', '1').then(client.put('a').value('2')).commit();
  assert.deepEqual([(await swap()).succeeded, (await swap()).succeeded], [true, false]);

  const lease = client.lease(60);
  await lease.put('b').value('3');
  await lease.keepaliveOnce();
  assert.deepEqual(await client.getAll().strings(), { a: '2', b: '3' });
  await lease.revoke();
  assert.equal(await client.get('b'), null);

  await client.lock('l').do(() => assert.rejects(client.lock('l').acquire(), EtcdLockFailedError));
}

async function changeMembers(client, peerUrl) {
  const added = await client.cluster.memberAdd({ peerURLs: [peerUrl], isLearner: true });
  assert.deepEqual([added.member.ID, added.member.isLearner, added.members.length], ['4', true, 4]);
  assert.equal((await client.cluster.memberRemove({ ID: '4' })).members.length, 3);

  const successor = String((Number((await client.maintenance.status()).leader) % 3) + 1);
  await client.maintenance.moveLeader({ targetID: successor });
  assert.equal((await client.maintenance.status()).leader, successor);
}

async function main(hosts, peerUrl) {
  const client = new Etcd3({ hosts, auth: { username: 'root', password: 'secret' } });
  await useKeys(client);
  await changeMembers(client, peerUrl);
  client.close();
}

main(...process.argv.slice(2)).catch((error) => {
  console.error(error);
  process.exit(1);
});
