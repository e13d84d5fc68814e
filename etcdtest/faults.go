package etcdtest

import (
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/server"
)

// Do executes an action of the scenario language (docs/reference/scenario.md), now or when an event occurs:
//
//	isolate leader                      partition the leader from the others
//	heal                                end all partitions
//	crash S2, kill S2, restart          a crash loses unsynced data, a kill does not
//	pause S1, resume                    suspend a member's process
//	pause client c1 8s                  suspend a client; c1 is the first
//	disconnect c1                       close a client's connection and its watches
//	disk S1 full 0B, disk S1 slow 100   also fail-sync, lose-sync and others
//	transfer S2                         transfer leadership
//
//	when op-invoked of txn drop request          the next transaction never arrives
//	when op-arrived of put on k drop response    the next put of k takes effect, but its client gets an error
//	when op-arrived by c2 delay response by 3s   the next response to c2 is delayed
//	when entry-committed of put crash leader     the leader crashes right after it commits the next put
func (c *Cluster) Do(command string) {
	c.t.Helper()
	a, err := scenario.ParseAction(command, c.members)
	if err == nil {
		err = c.sim.Do(a)
	}
	if err != nil {
		c.t.Fatalf("etcdtest: %s: %v", command, err)
	}
}

// EndFaults ends all current faults, and stops the random ones. Do can still inject new faults.
func (c *Cluster) EndFaults() {
	c.t.Helper()
	c.stopInjecting()
	c.injecting.Wait()
	c.Do(action.EndFaults{}.String())
}

// Compact compacts the store up to the current revision. Lagging watches are canceled, and reads of older revisions
// fail.
func (c *Cluster) Compact() {
	c.t.Helper()
	c.sendAsOperator(kv.CompactRequest{Revision: c.sim.Member(c.leader()).Status().Revision})
}

// ExpireLease revokes a lease, as if it had not been kept alive.
func (c *Cluster) ExpireLease(id clientv3.LeaseID) {
	c.t.Helper()
	c.sendAsOperator(kv.LeaseRevokeRequest{ID: kv.LeaseID(id)})
}

// sendAsOperator sends r to the leader on behalf of the test itself. The request is omitted from the recorded history
// of the program under test.
func (c *Cluster) sendAsOperator(r kv.Request) {
	c.t.Helper()
	ctx := metadata.NewIncomingContext(c.ctx, metadata.Pairs(server.ClientKey, "operator"))
	if _, err := c.sim.Member(c.leader()).Do(ctx, r); err != nil {
		c.t.Fatalf("etcdtest: %v: %v", r, err)
	}
}

// leader returns the leader, or the first member if there is none.
func (c *Cluster) leader() (id raft.ID) {
	c.sim.Observe(func(w *raftsim.World) { id = max(1, w.Leader()) })
	return id
}
