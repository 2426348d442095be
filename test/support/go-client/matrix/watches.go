package main

import (
	"errors"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// What a watcher of one key may receive next.
type expectation struct {
	// Events up to this revision precede the watcher, or were declared complete.
	revision int64
	// Of the last event, or 0 if the next event may have any version.
	version  int64
	progress bool
	// The watch is complete after this many events, or else with lastValue.
	events int
	// The revision of the watcher's creation, until it has had another response.
	created int64
}

// Watches a key that is written just before the watcher is created, and next after the fault.
func quietWatch(progress bool) func(*client) {
	return func(c *client) {
		key := c.prefix + "quiet"
		revision := c.scene.put(key, "")
		must(c.Get(background, key))
		c.watch(key, expectation{revision: revision, version: 1, progress: progress})
		c.running.Go(func() {
			<-c.scene.ended
			c.scene.put(key, lastValue)
		})
	}
}

func busyWatch(c *client) {
	before := must(c.Get(background, c.scene.busyKey))
	c.watch(c.scene.busyKey, expectation{revision: before.Header.Revision})
}

// Opens new streams during the fault.
func newWatches(c *client) {
	c.repeat(func(int) {
		c.attempt("new-watch", func() error {
			watcher := clientv3.NewWatcher(c.Client)
			defer watcher.Close()
			return c.follow(watcher.Watch(c.context(longDeadline), c.scene.busyKey), expectation{events: 2})
		})
	})
}

func (c *client) watch(key string, expected expectation) {
	options := []clientv3.OpOption{clientv3.WithCreatedNotify()}
	if expected.progress {
		options = append(options, clientv3.WithProgressNotify())
	}
	responses := c.Watch(c.context(longDeadline), key, options...)
	created := <-responses
	if !created.Created {
		check(errors.Join(errors.New("the watcher was not created"), created.Err()))
	}
	expected.created = created.Header.Revision
	c.attempt("watch", func() error { return c.follow(responses, expected) })
}

func (c *client) follow(responses clientv3.WatchChan, expected expectation) error {
	last := time.Now()
	for response := range responses {
		if err := response.Err(); err != nil {
			return err
		}
		if len(response.Events) == 0 {
			if !expected.progress || !response.IsProgressNotify() {
				c.violate("a response without events that was not requested")
			}
			expected.revision, expected.created = max(expected.revision, response.Header.Revision), 0
			continue
		}
		c.mutex.Lock()
		c.report.SilenceMs = max(c.report.SilenceMs, time.Since(last).Milliseconds())
		c.mutex.Unlock()
		last = time.Now()
		for _, event := range response.Events {
			kv := event.Kv
			if kv.ModRevision == expected.revision && kv.ModRevision == expected.created {
				c.violate("the event that preceded its creation")
			} else if kv.ModRevision <= expected.revision {
				c.violate("a repeated or premature event: revision %d after %d", kv.ModRevision, expected.revision)
			} else if expected.version != 0 && kv.Version != expected.version+1 {
				c.violate("a lost event: version %d after %d", kv.Version, expected.version)
			}
			expected.revision, expected.version, expected.created = kv.ModRevision, kv.Version, 0
			if expected.events--; expected.events == 0 || string(kv.Value) == lastValue {
				return nil
			}
		}
	}
	return errors.New("the watch was closed")
}
