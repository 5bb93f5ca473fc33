import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;

/** Arguments: the servers' URLs. */
public class Check {
  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  static void demand(boolean holds, String what) {
    if (!holds) {
      throw new AssertionError(what);
    }
  }

  static void keys(Client client) throws Exception {
    var kv = client.getKVClient();
    long first = kv.put(bytes("k/a"), bytes("1")).get().getHeader().getRevision();
    var events = new LinkedBlockingQueue<WatchEvent>();
    var from = WatchOption.builder().isPrefix(true).withRevision(first).withPrevKV(true).build();
    client.getWatchClient().watch(bytes("k/"), from, response -> events.addAll(response.getEvents()));
    demand(kv.txn().If(new Cmp(bytes("k/a"), Cmp.Op.EQUAL, CmpTarget.modRevision(first)))
        .Then(Op.put(bytes("k/a"), bytes("2"), PutOption.DEFAULT)).commit().get().isSucceeded(), "txn");
    demand(events.poll(30, SECONDS).getKeyValue().getVersion() == 1, "an event from history");
    demand(events.poll(30, SECONDS).getPrevKV().getValue().equals(bytes("1")), "the previous value");

    var puts = new ArrayList<CompletableFuture<?>>();
    for (int i = 0; i < 24; i++) {
      puts.add(kv.put(bytes("large/" + i), ByteSequence.from(new byte[1_400_000])));
    }
    CompletableFuture.allOf(puts.toArray(CompletableFuture[]::new)).get();
    var counting = GetOption.builder().isPrefix(true).withCountOnly(true).build();
    demand(kv.get(bytes("large/"), counting).get().getCount() == 24, "large puts at once");
  }

  static void locksAndElections(Client client) throws Exception {
    var leases = client.getLeaseClient();
    long one = leases.grant(60).get().getID();
    long other = leases.grant(60).get().getID();
    demand(leases.keepAliveOnce(one).get().getTTL() == 60, "keepalive");
    client.getLockClient().lock(bytes("lock"), one).get();
    var leader = client.getElectionClient().campaign(bytes("vote"), one, bytes("one")).get().getLeader();
    var lock = client.getLockClient().lock(bytes("lock"), other);
    var campaign = client.getElectionClient().campaign(bytes("vote"), other, bytes("other"));
    client.getElectionClient().proclaim(leader, bytes("still one")).get();
    demand(client.getElectionClient().leader(bytes("vote")).get().getKv().getValue().equals(bytes("still one")), "leader");
    demand(!lock.isDone() && !campaign.isDone(), "the second contender waits");
    leases.revoke(one).get();
    client.getLockClient().unlock(lock.get(30, SECONDS).getKey()).get();
    client.getElectionClient().resign(campaign.get(30, SECONDS).getLeader()).get();
  }

  public static void main(String[] urls) {
    try (Client client = Client.builder().endpoints(urls).build()) {
      keys(client);
      locksAndElections(client);
      demand(client.getClusterClient().listMember().get().getMembers().size() == urls.length, "members");
    } catch (Exception | AssertionError failure) {
      failure.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }
}
