package etcdtest

import (
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest/internal/process"
)

// Process calls main with a new client, and waits until it returns. Until then, main can crash at any request or watch
// event, by the fault faults.ProgramCrash. It is then called again with another client, after a time that is shorter or
// longer than its leases. For a service that runs beside the test, use a go statement.
//
// The goroutines that main starts, and the clients that they create, crash with it. Nothing of theirs reaches the
// cluster or a [Lock] any more, not even a deferred call, and their sessions don't report their end.
//
// Go limits how far that goes:
//   - A dead goroutine runs until its next request or Touch, and a crash does not reset memory. So create the
//     program's state inside main, let your checks look at etcd or at a Lock, and turn off watchdogs.
//   - If a dead goroutine holds a mutex that another one needs, Run and Explore let the dead ones run their deferred
//     calls after all. They also do in real time, and when a cluster from New stops.
//   - The functions of time.AfterFunc, context.AfterFunc and pprof.Do, and a nested Process, don't die. They can't use
//     the clients of the dead process, but they can still call Touch, or create a client.
//   - A client that was created outside main keeps its watches and sessions.
func (c *Cluster) Process(main func(*clientv3.Client)) {
	config := process.Config{TestEnd: c.t.Context().Done(), Unwind: c.deadProcesses.Done(), OnReuse: c.onReuse}
	for hasCrashed := true; hasCrashed && c.t.Context().Err() == nil; {
		p := process.New(config)
		c.mu.Lock()
		c.processes = append(c.processes, p)
		c.mu.Unlock()

		hasCrashed = p.Run(func() { main(c.Client()) })
	}
}

// onReuse ends a test in which a client has outlived its process.
func (c *Cluster) onReuse() {
	const text = "a process uses a client of one that has crashed. Does a library keep it in a global variable? " +
		"Give it the client of each incarnation, or test it without Process"
	if c.abort != nil {
		c.abort(undecided, text)
	}
	c.t.Fatal("etcdtest: " + text)
}

func (c *Cluster) hasDeadProcess() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.processes, (*process.Process).IsDead)
}
