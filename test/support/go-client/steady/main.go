// Command steady is an application with all endpoints of a cluster that nobody else writes to. It
// sends puts and linearizable gets on a schedule, and has two watches and a lease at each member.
// It prints each outcome as a line of JSON, until its standard input closes.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	prefix   = "steady/"
	interval = 50 * time.Millisecond
	// How long the setup may take, and the checks at the end.
	patience = 30 * time.Second
)

var (
	valueBytes = flag.Int("value-bytes", 1000, "size of a value")
	oldValues  = flag.Int("old-values", 0, "values of 5 kB to write first, which the calls then read and update")
	timeout    = flag.Duration("timeout", 5*time.Second, "deadline of a put or get")
	ttl        = flag.Int64("ttl", 5, "TTL of the leases in seconds")
	caFile     = flag.String("ca-file", "", "CA of the members; enables TLS")
	user       = flag.String("user", "", "name:password")
	background = context.Background()
)

func main() {
	flag.Parse()
	endpoints := flag.Args()
	setup := time.AfterFunc(patience, func() { log.Fatal("the setup timed out") })
	client := connect(endpoints)
	writeOldValues(client)
	var revision int64
	for seen := map[uint64]bool{}; len(seen) < len(endpoints); {
		header := must(client.Get(background, prefix)).Header
		seen[header.MemberId], revision = true, header.Revision
	}
	var checks []func(context.Context)
	for at, endpoint := range endpoints {
		// The streams open while this is the only endpoint, so that each member has its share.
		local := connect([]string{endpoint})
		checks = append(checks,
			watch(background, local, 2*at, revision),
			watch(clientv3.WithRequireLeader(background), local, 2*at+1, revision),
			keepLease(local, at))
		local.SetEndpoints(endpoints...)
	}
	setup.Stop()

	sendUntilEOF(client)
	ctx, cancel := context.WithTimeout(background, patience)
	defer cancel()
	for _, check := range checks {
		check(ctx)
	}
}

func connect(endpoints []string) *clientv3.Client {
	// The keep-alive settings are kube-apiserver's.
	config := clientv3.Config{Endpoints: endpoints, DialKeepAliveTime: 30 * time.Second, DialKeepAliveTimeout: 10 * time.Second}
	config.Username, config.Password, _ = strings.Cut(*user, ":")
	if *caFile != "" {
		config.TLS = must(transport.TLSInfo{TrustedCAFile: *caFile}.ClientConfig())
	}
	return must(clientv3.New(config))
}

func writeOldValues(client *clientv3.Client) {
	var puts []clientv3.Op
	for at, number := range rand.Perm(*oldValues) {
		puts = append(puts, clientv3.OpPut(fmt.Sprint(prefix, number), strings.Repeat("o", 5000)))
		if len(puts) == 100 || at == *oldValues-1 {
			must(client.Txn(background).Then(puts...).Commit())
			puts = nil
		}
	}
}

// sendUntilEOF is an open loop. A put has a key of its own, and its value is the time of sending.
func sendUntilEOF(client *clientv3.Client) {
	var isClosed atomic.Bool
	go func() {
		io.Copy(io.Discard, os.Stdin)
		isClosed.Store(true)
	}()
	var calls sync.WaitGroup
	send := func(kind string, number int, op clientv3.Op) {
		defer calls.Done()
		sent := time.Now()
		ctx, cancel := context.WithTimeout(background, *timeout)
		defer cancel()
		_, err := client.Do(ctx, op)
		report(kind, number, sent, err)
	}
	ticks := time.Tick(interval)
	for number := 0; !isClosed.Load(); number++ {
		value := fmt.Sprint((<-ticks).UnixMicro(), " ")
		value += strings.Repeat("v", max(0, *valueBytes-len(value)))
		put, get := clientv3.OpPut(fmt.Sprint(prefix, number), value), clientv3.OpGet(prefix)
		if *oldValues > 0 {
			put = clientv3.OpPut(fmt.Sprint(prefix, number), value, clientv3.WithPrevKV())
			get = clientv3.OpGet(fmt.Sprint(prefix, rand.IntN(*oldValues)))
		}
		calls.Add(2)
		go send("put", number, put)
		go send("get", number, get)
	}
	calls.Wait()
}

// watch expects each revision after `revision` once and in order. If the server cancels the watch, it
// watches again, as an informer does. The result checks that the watch reaches the current revision.
func watch(ctx context.Context, client *clientv3.Client, number int, revision int64) func(context.Context) {
	var last atomic.Int64
	last.Store(revision)
	open := func() clientv3.WatchChan {
		return client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(last.Load()+1))
	}
	responses := open()
	go func() {
		for ; ; responses = open() {
			for response := range responses {
				for _, event := range response.Events {
					var err error
					version := int64(1)
					if event.Kv.CreateRevision <= revision {
						version = 2
					}
					if event.Kv.ModRevision != last.Load()+1 {
						err = errors.New("an event was repeated or skipped")
					} else if event.Kv.Version != version {
						err = errors.New("a put was applied twice")
					}
					micros, _, _ := strings.Cut(string(event.Kv.Value), " ")
					report("event", number, time.UnixMicro(must(strconv.ParseInt(micros, 10, 64))), err)
					last.Store(event.Kv.ModRevision)
				}
			}
			time.Sleep(2 * interval)
		}
	}()
	return func(ctx context.Context) {
		current := must(client.Get(ctx, prefix)).Header.Revision
		for last.Load() < current {
			if ctx.Err() != nil {
				report("event", number, time.Now(), errors.New("the last events never arrived"))
				return
			}
			time.Sleep(interval)
		}
	}
}

// keepLease reports each renewal. The result reports whether the lease was lost.
func keepLease(client *clientv3.Client, number int) func(context.Context) {
	id := must(client.Grant(background, *ttl)).ID
	renewals := must(client.KeepAlive(background, id))
	<-renewals
	var hasEnded atomic.Bool
	go func() {
		for range renewals {
			report("renewal", number, time.Now(), nil)
		}
		hasEnded.Store(true)
	}()
	return func(ctx context.Context) {
		var err error
		if must(client.TimeToLive(ctx, id)).TTL < 0 {
			err = errors.New("the lease expired")
		} else if hasEnded.Load() {
			err = errors.New("the client gave up the lease")
		}
		report("lease", number, time.Now(), err)
	}
}

func report(kind string, number int, sent time.Time, err error) {
	outcome := map[string]any{"kind": kind, "number": number, "sentAtMs": sent.UnixMilli(), "latencyMs": time.Since(sent).Seconds() * 1000}
	if err != nil {
		outcome["error"] = err.Error()
	}
	fmt.Println(string(must(json.Marshal(outcome))))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
