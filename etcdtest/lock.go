package etcdtest

import (
	"errors"
	"fmt"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/process"
)

// Lock models a resource outside etcd, such as a file, that only the holder of a distributed lock may access. Just
// before an access, the fault faults.ProgramPause can suspend the caller for longer than its lease.
type Lock struct {
	cluster *Cluster
	name    string
	// maxToken is the highest fencing token that any holder of the lock has used.
	maxToken int64
	// maxTokenSince is when maxToken was first used.
	maxTokenSince time.Time
}

// ErrStale is returned by TouchFenced if the resource has already been accessed with a higher fencing token.
var ErrStale = errors.New("etcdtest: the token is stale")

// Lock returns the named model of a resource that a distributed lock protects, creating it on first use.
func (c *Cluster) Lock(name string) *Lock {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.locks[name]
	if l == nil {
		l = &Lock{cluster: c, name: name}
		c.locks[name] = l
	}
	return l
}

// Touch accesses the resource without fencing. The token must increase from holder to holder: for concurrency.Mutex,
// use the revision of Mutex.Header. If a later holder has already accessed the resource, Check fails.
func (l *Lock) Touch(token int64) {
	if newest, since, ok := l.touch(token); !ok {
		l.cluster.lockViolation.CompareAndSwap(nil, new(fmt.Sprintf(
			"%s was touched with token %d, %v after the holder of token %d had touched it: "+
				"the lock was lost, and its holder did not know it",
			l.name, token, time.Since(since), newest)))
	}
}

// TouchFenced accesses a resource that checks fencing tokens: it rejects a stale one with ErrStale, and Check passes.
func (l *Lock) TouchFenced(token int64) error {
	if _, _, ok := l.touch(token); !ok {
		return ErrStale
	}
	return nil
}

// touch records an access with a fencing token. It returns the highest token so far and when that was first used; ok
// is false if token is lower.
func (l *Lock) touch(token int64) (newest int64, since time.Time, ok bool) {
	l.mayPause(token)

	l.cluster.mu.Lock()
	defer l.cluster.mu.Unlock()
	if token > l.maxToken {
		l.maxToken, l.maxTokenSince = token, time.Now()
	}
	if run := l.cluster.exploration; run != nil {
		run.Observe(fmt.Sprint(l.name, token, l.maxToken)) // the result depends on the order of the clients
	}
	return l.maxToken, l.maxTokenSince, token == l.maxToken
}

// mayPause lets a fault suspend the caller. It does not return in a process that has crashed.
func (l *Lock) mayPause(token int64) {
	caller := process.Current()
	caller.BlockIfDead()

	text := fmt.Sprintf("touches %s with token %d", l.name, token)
	if l.cluster.exploration != nil {
		l.cluster.exploration.BeforeTouch(text)
	} else {
		l.cluster.sim.BeforeTouch(text)
	}
	caller.BlockIfDead()
	if l.cluster.sim != nil {
		l.cluster.addStep("a goroutine " + text)
	}
}
