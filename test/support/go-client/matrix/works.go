package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/leasing"
)

// Each returns when its streams are open, and continues in the background.
var works = map[string]func(*client){
	"calls":          calls,
	"quiet-watch":    quietWatch(false),
	"progress-watch": quietWatch(true),
	"busy-watch":     busyWatch,
	"new-watches":    newWatches,
	"session":        session,
	"lock":           lock,
	"election":       election,
	"leasing":        leasedReads,
}

// Puts each key once, so that its version counts how often the put was applied.
func calls(c *client) {
	must(c.Get(background, c.prefix))
	var acknowledged sync.Map
	var revision atomic.Int64
	c.repeat(func(number int) {
		key := fmt.Sprint(c.prefix, number)
		c.attempt("put", func() error {
			response, err := c.Put(c.context(callDeadline), key, "")
			if err == nil {
				acknowledged.Store(key, true)
				revision.Store(response.Header.Revision)
			}
			return err
		})
		c.attempt("get", func() error {
			written := revision.Load()
			response, err := c.Get(c.context(callDeadline), key)
			if err == nil && response.Header.Revision < written {
				c.violate("a stale read: revision %d after %d", response.Header.Revision, written)
			}
			return err
		})
	})
	c.verify = func() {
		missing := map[any]bool{}
		for key := range acknowledged.Range {
			missing[key] = true
		}
		for _, kv := range must(c.scene.control.Get(background, c.prefix, clientv3.WithPrefix())).Kvs {
			delete(missing, string(kv.Key))
			if kv.Version != 1 {
				c.violate("a put was applied %d times", kv.Version)
			}
		}
		if len(missing) > 0 {
			c.violate("acknowledged puts are lost: %v", missing)
		}
	}
}

// Returns once the keep-alive stream has had a response.
func (c *client) newSession() *concurrency.Session {
	ctx := c.context(longDeadline)
	lease := must(c.Grant(ctx, int64(c.scene.SessionTTL))).ID
	if <-must(c.KeepAlive(ctx, lease)) == nil {
		check(errors.New("the lease was not renewed"))
	}
	return must(concurrency.NewSession(c.Client, concurrency.WithLease(lease), concurrency.WithContext(ctx)))
}

func session(c *client) {
	s := c.newSession()
	c.attempt("session", func() error {
		select {
		case <-s.Done():
			return errors.New("the session ended")
		case <-c.scene.ended:
		}
		if must(c.scene.control.TimeToLive(background, s.Lease())).TTL < 0 {
			c.violate("a session outlived its lease")
		}
		return nil
	})
}

func lock(c *client) {
	c.succeed("lock", concurrency.NewMutex(c.newSession(), c.prefix+"queue").Lock)
}

func election(c *client) {
	e := concurrency.NewElection(c.newSession(), c.prefix+"queue")
	c.succeed("campaign", func(ctx context.Context) error { return e.Campaign(ctx, "") })
}

// Waits in the queue of a lock or election, behind a holder that leaves after the fault.
func (c *client) succeed(kind string, acquire func(context.Context) error) {
	holder := c.prefix + "queue/holder"
	c.scene.put(holder, "")
	watcher := &reportingWatcher{Watcher: c.Watcher, created: make(chan struct{})}
	c.Watcher = watcher
	c.attempt(kind, func() error {
		err := acquire(c.context(longDeadline))
		if err == nil && !isClosed(c.scene.ended) {
			c.violate("two holders at once")
		}
		return err
	})
	<-watcher.created
	c.running.Go(func() {
		<-c.scene.ended
		must(c.scene.control.Delete(background, holder))
	})
}

// Reads a key from the cache of the leasing wrapper. Another wrapper writes it after the fault,
// which needs this one to see the revocation.
func leasedReads(c *client) {
	key := c.prefix + "leased"
	c.scene.put(key, "")
	wrap := func(inner *clientv3.Client) clientv3.KV {
		kv, _, err := leasing.NewKV(inner, c.prefix+"owners/", concurrency.WithTTL(c.scene.SessionTTL))
		return must(kv, err)
	}
	watcher := &reportingWatcher{Watcher: c.Watcher, created: make(chan struct{})}
	c.Watcher = watcher
	reader := wrap(c.Client)
	must(reader.Get(background, key))
	<-watcher.created
	c.repeat(func(int) {
		c.attempt("leased-get", func() error {
			_, err := reader.Get(c.context(callDeadline), key)
			return err
		})
	})
	c.attempt("revocation", func() error {
		<-c.scene.ended
		must(wrap(c.scene.control).Put(background, key, lastValue))
		response, err := reader.Get(c.context(longDeadline), key)
		if err == nil && string(response.Kvs[0].Value) != lastValue {
			return errors.New("the wrapper returned a stale value")
		}
		return err
	})
}

// Shows when a library has opened its first watch.
type reportingWatcher struct {
	clientv3.Watcher
	created chan struct{}
	once    sync.Once
}

func (w *reportingWatcher) Watch(ctx context.Context, key string, options ...clientv3.OpOption) clientv3.WatchChan {
	defer w.once.Do(func() { close(w.created) })
	return w.Watcher.Watch(ctx, key, options...)
}
