package simserver

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/server/api"
)

// traffic generates whatever a client can send.
type traffic struct {
	// intN returns a random number below n.
	intN func(n int) int
	// revision is about that of the store.
	revision kv.Revision
}

func oneOf[T any](g *traffic, list ...T) T { return list[g.intN(len(list))] }

// rarely returns true once in n calls.
func (g *traffic) rarely(n int) bool { return g.intN(n) == n-1 }

// text returns one of a few words, or bytes that stress quoting.
func (g *traffic) text() string {
	if !g.rarely(4) {
		return oneOf(g, "a", "b", "c", "a/1", "a/2")
	}
	return oneOf(g, "a", "-", "--prefix", " ", "\n", "#", `"`, "'", `\`, "=", ")", ",", "ü", "\u202e", "\xff", "\x00") +
		oneOf(g, "", "", " ", `"`, "'", `\`, "\xff", "\x00")
}

func (g *traffic) span() kv.Span {
	key := g.text()
	return oneOf(g, kv.Span{Key: key}, kv.Span{Key: key}, kv.Prefix(key), kv.Prefix(""), kv.Span{Key: key, End: "\x00"},
		kv.Span{Key: key, End: g.text()})
}

// someRevision returns 0, or any revision that is recent, old, in the future or absurd.
func (g *traffic) someRevision() kv.Revision {
	if !g.rarely(3) {
		return 0
	}
	return oneOf(g, g.revision-kv.Revision(g.intN(10)), g.revision-kv.Revision(g.intN(4000)), g.revision+3,
		oneOf[kv.Revision](g, 1, -1, -2, math.MaxInt64, math.MinInt64))
}

func (g *traffic) lease() kv.LeaseID { return oneOf[kv.LeaseID](g, 1, 2, 3, -1, math.MinInt64) }

func (g *traffic) get() kv.RangeRequest {
	r := kv.RangeRequest{Span: g.span(), Revision: g.someRevision(), Serializable: g.rarely(3)}
	if g.rarely(3) {
		r.Limit, r.Order, r.Target = int64(g.intN(4)-1), kv.SortOrder(g.intN(3)), kv.SortTarget(g.intN(5))
		r.KeysOnly, r.CountOnly = g.rarely(3), g.rarely(4)
		r.MinModRevision, r.MaxModRevision = g.someRevision(), g.someRevision()
		r.MinCreateRevision, r.MaxCreateRevision = g.someRevision(), g.someRevision()
	}
	return r
}

func (g *traffic) put() kv.PutRequest {
	r := kv.PutRequest{Key: g.text(), Value: oneOf(g, g.text(), ""), PrevKV: g.rarely(2), IgnoreLease: g.rarely(9)}
	r.IgnoreValue = r.Value == "" && g.rarely(4)
	if g.rarely(5) {
		r.Lease = g.lease()
	}
	return r
}

// operation returns a request on keys, in which transactions are nested up to depth levels.
func (g *traffic) operation(depth int) kv.Request {
	switch n := g.intN(10); {
	case n < 5:
		return g.put()
	case n < 7:
		return g.get()
	case n < 8 || depth == 0:
		return kv.DeleteRangeRequest{Span: g.span(), PrevKV: g.rarely(2)}
	}

	var txn kv.TxnRequest
	for range g.intN(3) { // etcd accepts unknown targets and operators, and an operand of the wrong kind
		span := g.span()
		c := kv.Compare{Key: span.Key, End: span.End, Target: kv.Target(g.intN(6)), Operator: kv.Operator(g.intN(5))}
		if (c.Target == kv.TargetValue) != g.rarely(20) {
			c.Value = g.text()
		} else {
			c.Number = int64(g.someRevision())
		}
		txn.Compare = append(txn.Compare, c)
	}

	readOnly := g.rarely(3)
	for range g.intN(4) {
		branch := oneOf(g, &txn.Success, &txn.Failure)
		op := kv.Request(g.get())
		if !readOnly {
			op = g.operation(depth - 1)
		}
		*branch = append(*branch, op)
	}
	return txn
}

// request returns a request on keys or leases.
func (g *traffic) request() kv.Request {
	if !g.rarely(6) {
		return g.operation(3)
	}
	return oneOf[kv.Request](g,
		kv.LeaseGrantRequest{ID: g.lease(), TTL: oneOf[kv.TTL](g, 1, 3, 0, -1, kv.MaxTTL, kv.MaxTTL+1)},
		kv.LeaseGrantRequest{TTL: 2}, kv.LeaseRevokeRequest{ID: g.lease()}, kv.LeaseKeepAliveRequest{ID: g.lease()},
		kv.LeaseKeepAliveRequest{ID: g.lease()}, kv.LeaseTimeToLiveRequest{ID: g.lease(), Keys: g.rarely(2)},
		kv.LeaseListRequest{})
}

// oddRequest returns a request that would disturb a long run: a compaction, an alarm, or a huge or deep one.
func (g *traffic) oddRequest() kv.Request {
	switch g.intN(8) {
	case 0, 1:
		return kv.CompactRequest{Revision: g.someRevision()}
	case 2:
		return kv.PutRequest{Key: g.text(), Value: strings.Repeat(g.text(), 70_000)}
	case 3:
		r := g.operation(0)
		for range g.intN(kv.MaxTxnOps) {
			r = kv.TxnRequest{Success: []kv.Request{r}}
		}
		return r
	}
	return kv.AlarmRequest{Action: kv.AlarmAction(g.intN(3)), Member: uint64(g.intN(3)), Alarm: kv.Alarm(g.intN(3))}
}

func (g *traffic) watch() watch.CreateRequest {
	return watch.CreateRequest{
		Span: g.span(), Start: g.someRevision(), PrevKV: g.rarely(2), NoPut: g.rarely(5), NoDelete: g.rarely(5),
		Fragment: g.rarely(2),
	}
}

// runScenario calls test in virtual time, with a cluster that has the settings in the scenario lines.
func runScenario(t *testing.T, lines string, test func(t *testing.T, c *Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := Start(replay(t, "castaway 1\n"+lines+"\nat 1ms timeout S1\nrun 2s\n"), nil)
		defer c.Close()
		test(t, c)
	})
}

// as returns the context of a request from the named client.
func as(ctx context.Context, client string) context.Context {
	return metadata.NewIncomingContext(ctx, metadata.Pairs(api.ClientKey, client))
}

// inject executes an action of the scenario language.
func inject(t *testing.T, c *Cluster, text string) {
	t.Helper()
	a, err := scenario.ParseAction(text, 3)
	must(t, err)
	must(t, c.Do(a))
}

// watchFor runs a watch until ctx ends or the duration is over.
func watchFor(ctx context.Context, c *Cluster, member raft.ID, r watch.CreateRequest, duration time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	s := c.Member(member).Watch(ctx)
	defer s.Close()
	s.Create(r)
	for progress := time.After(duration / 2); ; s.Next() {
		select {
		case _, open := <-s.Responses():
			if !open {
				return
			}
		case <-progress:
			s.RequestProgress()
		case <-ctx.Done():
			return
		}
	}
}

// verify closes c, and returns an error unless its run is correct, and is saved so that it replays to the same hash.
func verify(c *Cluster) (*raftsim.World, error) {
	c.Close()
	if err := c.Check(); err != nil {
		return nil, err
	}
	if _, suspicion := c.checker.SuspectedViolation(); suspicion != "" && len(c.world.Excuses()) == 0 {
		return nil, fmt.Errorf("a longer run would be a false alarm: %s", suspicion)
	}

	var text strings.Builder
	if err := c.WriteScenario(&text); err != nil {
		return nil, err
	}

	s, err := scenario.ParseLong(text.String())
	if err != nil {
		return nil, err
	}

	w, err := raftsim.New(s.Config())
	if err != nil {
		return nil, err
	}

	w.RunUntil(s.Length())
	if w.Hash() != c.world.Hash() {
		return nil, fmt.Errorf("the replay has the hash %x instead of %x:\n%.2000s", w.Hash(), c.world.Hash(), text.String())
	}
	return w, nil
}
