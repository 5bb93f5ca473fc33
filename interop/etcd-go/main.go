// A client of etcd's API that compiles with every release of go.etcd.io/etcd/client/v3.
// Arguments: an unused peer URL, then the client URLs of three members.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc/metadata"
)

const streams = 3000

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func expect(holds bool, what string) {
	if !holds {
		log.Panic("expected: ", what)
	}
}

func connect(urls ...string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{
		Endpoints: urls, Username: "root", Password: "secret", DialTimeout: 20 * time.Second,
	}))
}

func useKeys(ctx context.Context, client *clientv3.Client) {
	put := must(client.Put(ctx, "a", "1"))
	swap := func() bool {
		return must(client.Txn(ctx).If(clientv3.Compare(clientv3.Value("a"), "=", "1")).
			Then(clientv3.OpPut("a", "2")).Commit()).Succeeded
	}
	expect(swap() && !swap(), "one of two equal transactions succeeds")
	seen := <-client.Watch(ctx, "a", clientv3.WithRev(put.Header.Revision+1), clientv3.WithPrevKV())
	expect(len(seen.Events) == 1 && string(seen.Events[0].PrevKv.Value) == "1", "a watch replays the swap")

	lease := must(client.Grant(ctx, 60)).ID
	must(client.Put(ctx, "b", "3", clientv3.WithLease(lease)))
	must(client.KeepAliveOnce(ctx, lease))
	must(client.Revoke(ctx, lease))
	expect(must(client.Get(ctx, "b")).Count == 0, "a key ends with its lease")

	first, second := must(concurrency.NewSession(client)), must(concurrency.NewSession(client))
	expect(concurrency.NewMutex(first, "/l").TryLock(ctx) == nil, "a free lock is taken")
	expect(errors.Is(concurrency.NewMutex(second, "/l").TryLock(ctx), concurrency.ErrLocked), "a lock excludes")
}

// Watches share a gRPC stream unless their metadata differs.
// A client with a password logs in for each stream, and each login costs a bcrypt hash. So this one shows a token.
func holdStreams(ctx context.Context, url string) {
	client := must(clientv3.New(clientv3.Config{Endpoints: []string{url}, DialTimeout: 20 * time.Second}))
	token := must(client.Authenticate(ctx, "root", "secret")).Token
	ctx, cancel := context.WithCancel(metadata.AppendToOutgoingContext(ctx, "token", token))
	defer cancel()
	watches := make([]clientv3.WatchChan, streams)
	for i := range watches {
		own := metadata.AppendToOutgoingContext(ctx, "stream", fmt.Sprint(i))
		watches[i] = client.Watch(own, "many", clientv3.WithCreatedNotify())
		expect((<-watches[i]).Created, "a watch is created")
	}
	must(client.Put(ctx, "many", "1"))
	for _, watch := range watches {
		expect(len((<-watch).Events) == 1, "each stream gets the event")
	}
}

func changeMembers(ctx context.Context, client *clientv3.Client, peerURL string, urls []string) {
	added := must(client.MemberAddAsLearner(ctx, []string{peerURL}))
	expect(added.Member.IsLearner && len(added.Members) == 4, "a learner is added")
	expect(len(must(client.MemberRemove(ctx, added.Member.ID)).Members) == 3, "it is removed")

	var leaderURL string
	var successor uint64
	for _, url := range urls {
		if status := must(client.Status(ctx, url)); status.Leader == status.Header.MemberId {
			leaderURL = url
		} else {
			successor = status.Header.MemberId
		}
	}
	must(connect(leaderURL).MoveLeader(ctx, successor))
	expect(must(client.Status(ctx, leaderURL)).Leader == successor, "the leader has moved")
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	urls := os.Args[2:]
	client := connect(urls...)
	useKeys(ctx, client)
	holdStreams(ctx, urls[0])
	changeMembers(ctx, client, os.Args[1], urls)
}
