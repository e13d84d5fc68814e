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

// Do does something to the cluster, or waits for a moment to do it, in the language of docs/reference/scenario.md:
//
//	isolate leader                          the leader is cut off from the others
//	heal                                all can talk again
//	crash S2, kill S2, restart          with the loss of what was not synced, or without
//	pause S1, resume                    the process stops for a while
//	pause client c1 8s                  so does that of a client: c1 is the first
//	disconnect c1                       its connection breaks, and its watches with it
//	disk S1 full 0B, disk S1 slow 100   also fail-sync, lose-sync and others
//	transfer S2                         another member leads
//	when op-invoked of txn drop request        the next transaction never arrives
//	when op-arrived of put on k drop response    the next put of k takes effect, and its client does not hear of it
//	when op-arrived by c2 delay response by 3s   the next answer to c2 comes late
//	when entry-committed of put crash leader   the leader crashes before it answers
func (c *Cluster) Do(command string) {
	c.t.Helper()
	a, err := scenario.ParseAction(command, c.members)
	if err == nil {
		err = c.cluster.Do(a)
	}
	if err != nil {
		c.t.Fatalf("etcdtest: %s: %v", command, err)
	}
}

// Calm ends all faults: those of Do, of the scenario and of the seed. From then on, all is well, unless Do says otherwise.
func (c *Cluster) Calm() {
	c.t.Helper()
	c.calm()
	c.injecting.Wait()
	c.Do(action.EndFaults{}.String())
}

// Compact removes all revisions before the present one. Watches that have not seen them yet end, and reads of the past fail.
func (c *Cluster) Compact() {
	c.t.Helper()
	c.operate(kv.CompactRequest{Revision: c.cluster.Member(c.leader()).Status().Revision})
}

// ExpireLease ends a lease, as if nobody had kept it alive.
func (c *Cluster) ExpireLease(id clientv3.LeaseID) {
	c.t.Helper()
	c.operate(kv.LeaseRevokeRequest{ID: kv.LeaseID(id)})
}

// operate sends a request that does not come from the program.
func (c *Cluster) operate(r kv.Request) {
	c.t.Helper()
	ctx := metadata.NewIncomingContext(c.ctx, metadata.Pairs(server.ClientKey, "operator"))
	if _, err := c.cluster.Member(c.leader()).Do(ctx, r); err != nil {
		c.t.Fatalf("etcdtest: %v: %v", r, err)
	}
}

// leader returns the leader, or the first member if there is none.
func (c *Cluster) leader() (id raft.ID) {
	c.cluster.Look(func(w *raftsim.World) { id = max(1, w.Leader()) })
	return id
}
