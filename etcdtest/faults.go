package etcdtest

import (
	"context"
	"fmt"
	"slices"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// Do executes an action of the scenario language (docs/reference/scenario.md), now or when an event occurs:
//
//	isolate leader                      partition the leader from the others
//	heal                                end all partitions
//	crash S2, kill S2, restart          a crash loses unsynced data, a kill does not
//	pause S1, resume                    suspend a member's process
//	pause client c1 8s                  suspend a client; c1 is the first
//	partition client c1 S2              let no data pass between them; without a member, to any
//	disconnect c1                       close a client's connection and its watches
//	disk S1 full 0B, disk S1 slow 100   also fail-sync, lose-sync and others
//	transfer S2                         transfer leadership
//
//	when op-invoked of txn drop request          the next transaction never arrives
//	when op-arrived of put on k drop response    the next put of k takes effect, but its client gets an error
//	when op-arrived by c2 delay response by 3s   the next response to c2 is delayed
//	when entry-committed of put crash leader     the leader crashes right after it commits the next put
//
// An invalid action fails the test. One that is impossible at the moment is skipped.
func (c *Cluster) Do(command string) {
	c.t.Helper()
	for c.joined.Load() < c.numClients.Load() { // so that a client can be named before its first request
		_ = c.sim.Join(fmt.Sprint("c", c.joined.Add(1))) // if it fails, so does Exec
	}
	if err := c.sim.Exec(command); err != nil {
		c.t.Fatalf("etcdtest: %s: %v", command, err)
	}
	switch a, _ := c.sim.ParseAction(command); a.(type) { // nil for a command that is no action
	case action.EndFaults, action.Settle, action.Heal:
	default:
		c.hasChosenFaults.Store(true)
	}
}

// endedEarly is the reason for a lack of random faults. It fails no test, because a correct program may be short.
const endedEarly = "the test or its faults ended before the first fault. Let it send requests for 10 s or more, " +
	"or call WaitForFaults. To test without faults, call EndFaults before you create a client"

// missedFaults says why the run so far lacks the faults that the test has asked for, or returns "". After a random
// fault it returns "", because it is normal that those wait in vain, or take the place of others.
func (c *Cluster) missedFaults() (reason string) {
	if c.hasRandomFaults.Load() {
		return ""
	}
	c.sim.Observe(func(w *raftsim.World) {
		late := slices.IndexFunc(c.schedule, func(a action.Scheduled) bool { return a.At > w.Now() })
		switch pending := w.PendingTriggers(); {
		case len(pending) > 0:
			reason = fmt.Sprintf("`%v` never happened", pending[0])
		case c.refusedFault != "":
			reason = "a fault was refused: " + strings.TrimSpace(c.refusedFault)
		case late >= 0:
			reason = fmt.Sprintf("the test ended before `at %v %v`", c.schedule[late].At, c.schedule[late].Action)
		case c.wantsRandomFaults.Load() && !c.hasChosenFaults.Load() && len(c.schedule) == 0:
			reason = endedEarly
		}
	})
	return reason
}

// WaitForFaults blocks until the random faults are over, which is a minute after the first request. An outage that
// outlasts a long lease can take longer. It returns after a minute if there is no request.
func (c *Cluster) WaitForFaults() {
	ctx, cancel := context.WithTimeout(c.ctx, faults.PhaseLength)
	defer cancel()
	if c.sim.AwaitActivity(ctx) == nil {
		c.injecting.Wait()
	}
}

// EndFaults ends all current faults, and stops the random ones. Clients reconnect at once, but the cluster may need
// a few seconds to elect a leader. Do can still inject new faults.
//
// A call before the first client is created tells Run that the test wants no random faults.
func (c *Cluster) EndFaults() {
	c.t.Helper()
	if c.numClients.Load() == 0 {
		c.wantsRandomFaults.Store(false)
	}
	c.stopInjecting()
	c.injecting.Wait()
	c.Do("end-faults")
	c.reconnectClients()
}

// Compact compacts the store up to the current revision. Lagging watches are canceled, and reads of older revisions
// fail. If the cluster is unavailable, Compact waits for up to ten seconds, and then does nothing.
func (c *Cluster) Compact() {
	c.hasChosenFaults.Store(true)
	c.sim.Compact()
}

// ExpireLease revokes a lease, as if it had not been kept alive. It waits like Compact, and does nothing if the lease
// does not exist.
func (c *Cluster) ExpireLease(id clientv3.LeaseID) {
	c.hasChosenFaults.Store(true)
	_ = c.sim.Operate(kv.LeaseRevokeRequest{ID: kv.LeaseID(id)}) // a fault that can't be applied is no failure
}
