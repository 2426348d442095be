package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const (
	callDeadline = 5 * time.Second
	// For work that is meant to outlast the fault.
	longDeadline   = 10 * time.Minute
	repeatInterval = 1500 * time.Millisecond
)

type options struct {
	Name string
	// Streams are opened at the first endpoint. The others are added afterwards.
	Endpoints []string
	// The local address, if not the default.
	Source                  string
	Login, Work             string
	RequireLeader, Deadline bool
}

// One call or stream. Times count from the start of the fault.
type attempt struct {
	Kind    string `json:"kind"`
	StartMs int64  `json:"startMs"`
	EndMs   int64  `json:"endMs"`
	IsOver  bool   `json:"isOver"`
	Error   string `json:"error"`
}

type report struct {
	Attempts []attempt `json:"attempts"`
	// What must never happen, whatever the fault.
	Violations []string `json:"violations"`
	// The longest time between two events of a watch.
	SilenceMs int64 `json:"silenceMs"`
}

type client struct {
	*clientv3.Client
	options
	scene  *scene
	prefix string
	// Checks the store after the work, if set.
	verify  func()
	running sync.WaitGroup
	mutex   sync.Mutex
	report  report
}

func startClient(s *scene, o options, prefix string) *client {
	c := &client{options: o, scene: s, prefix: prefix}
	config := clientv3.Config{Endpoints: o.Endpoints[:1], DialTimeout: time.Minute, Logger: zap.NewNop()}
	switch o.Login {
	case "password", "jwt":
		config.Username, config.Password = "root", "secret"
	case "certificate":
		config.TLS = s.tls
	}
	if o.Source != "" {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(o.Source)}}
		config.DialOptions = []grpc.DialOption{grpc.WithContextDialer(
			func(ctx context.Context, address string) (net.Conn, error) {
				return dialer.DialContext(ctx, "tcp", address)
			})}
	}
	defer func() {
		if failure := recover(); failure != nil {
			log.Fatalf("failed to start %s: %v", o.Name, failure)
		}
	}()
	c.Client = must(clientv3.New(config))
	works[o.Work](c)
	c.SetEndpoints(o.Endpoints...)
	return c
}

// Applies the client's options. The context is released when the program exits.
func (c *client) context(deadline time.Duration) context.Context {
	ctx := background
	if c.RequireLeader {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	if c.Deadline {
		limited, cancel := context.WithTimeout(ctx, deadline)
		context.AfterFunc(limited, cancel)
		return limited
	}
	return ctx
}

// Runs work in the background, and records its result.
func (c *client) attempt(kind string, work func() error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	at := len(c.report.Attempts)
	c.report.Attempts = append(c.report.Attempts, attempt{Kind: kind, StartMs: time.Now().UnixMilli()})
	c.running.Go(func() {
		err := work()
		c.mutex.Lock()
		defer c.mutex.Unlock()
		a := &c.report.Attempts[at]
		a.IsOver, a.EndMs = true, time.Now().UnixMilli()
		if err != nil {
			a.Error = err.Error()
		}
	})
}

// Calls step at intervals, from the start of the fault until the cluster has recovered.
func (c *client) repeat(step func(number int)) {
	c.running.Go(func() {
		<-c.scene.begun
		// The first step falls into the shortest fault.
		time.Sleep(repeatInterval / 2)
		for number := 0; !isClosed(c.scene.ended); number++ {
			step(number)
			time.Sleep(repeatInterval)
		}
	})
}

func (c *client) violate(format string, values ...any) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.report.Violations = append(c.report.Violations, fmt.Sprintf(format, values...))
}

// Waits for the work until ctx is done. Attempts that are not over by then are reported as such.
func (c *client) finish(ctx context.Context) report {
	done := make(chan struct{})
	go func() {
		c.running.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
	if c.verify != nil {
		c.verify()
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	r := report{slices.Clone(c.report.Attempts), append([]string{}, c.report.Violations...), c.report.SilenceMs}
	for at := range r.Attempts {
		r.Attempts[at].StartMs -= c.scene.faultMs.Load()
		r.Attempts[at].EndMs -= c.scene.faultMs.Load()
	}
	return r
}
