package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	busyInterval = 400 * time.Millisecond
	// The value that completes a watch.
	lastValue = "last"
	// More than half of the members' --backend-batch-limit.
	fillKeys = 120
)

var background = context.Background()

// What the clients share: the clock, the busy key, and a root client of the healthy members.
type scene struct {
	plan
	tls           *tls.Config
	control, sick *clientv3.Client
	busyKey       string
	// The last revision of the busy key that the sick member had applied before the fault.
	applied int64
	faultMs atomic.Int64
	// Closed before the fault, and after the cluster has recovered.
	begun, ended chan struct{}
}

func newScene(p plan) *scene {
	info := transport.TLSInfo{TrustedCAFile: p.CAFile, CertFile: p.CertFile, KeyFile: p.KeyFile}
	s := &scene{plan: p, tls: must(info.ClientConfig()), busyKey: p.Prefix + "busy"}
	s.begun, s.ended = make(chan struct{}), make(chan struct{})
	s.control, s.sick = s.connect(p.Members[1:]...), s.connect(p.Members[0])
	if p.EnablesAuth && !must(s.control.AuthStatus(background)).Enabled {
		must(s.control.UserAdd(background, "root", "secret"))
		must(s.control.UserGrantRole(background, "root", "root"))
		must(s.control.AuthEnable(background))
	}
	status := must(s.control.Status(background, p.Members[0]))
	if status.Leader == status.Header.MemberId {
		must(s.sick.MoveLeader(background, must(s.control.Status(background, p.Members[1])).Header.MemberId))
	}
	s.put(s.busyKey, "")
	go s.keepBusy()
	return s
}

func (s *scene) connect(endpoints ...string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: s.tls, Logger: zap.NewNop()}))
}

func (s *scene) keepBusy() {
	for !isClosed(s.ended) {
		// Watchers count the key's versions, so a failed put does not matter.
		ctx, cancel := context.WithTimeout(background, time.Second)
		_, _ = s.control.Put(ctx, s.busyKey, "")
		cancel()
		time.Sleep(busyInterval)
	}
	// Repeated, since a watch that is created late has not seen the first.
	for ; ; time.Sleep(busyInterval) {
		s.put(s.busyKey, lastValue)
	}
}

func (s *scene) put(key, value string) int64 {
	return must(s.control.Put(background, key, value)).Header.Revision
}

func (s *scene) begin() {
	s.applied = must(s.sick.Get(background, s.busyKey)).Kvs[0].ModRevision
	s.faultMs.Store(time.Now().UnixMilli())
	close(s.begun)
}

func (s *scene) compactApplied() {
	must(s.control.Compact(background, s.applied))
}

func (s *scene) compactHead() {
	must(s.control.Compact(background, s.put(s.busyKey, "")))
}

// Fills the write buffer of a member whose disk hangs, so that it begins to redirect.
func (s *scene) fill() {
	puts := make([]clientv3.Op, fillKeys)
	for at := range puts {
		puts[at] = clientv3.OpPut(fmt.Sprint(s.Prefix, "fill/", at), "")
	}
	must(s.control.Txn(background).Then(puts...).Commit())
}

func (s *scene) end() {
	close(s.ended)
}

func isClosed(signal <-chan struct{}) bool {
	select {
	case <-signal:
		return true
	default:
		return false
	}
}
