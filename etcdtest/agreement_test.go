package etcdtest

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/etcdtest/internal/config"
	"github.com/castaway-kv/castaway/etcdtest/internal/explore"
	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// generatedProgram is a client that works on one key, which a reliable client writes too.
type generatedProgram struct {
	Verbs []string
	// Deadline is that of each request, or 0 for none.
	Deadline       time.Duration
	RequiresLeader bool
	// Watch says whether a watch runs beside the requests, and where it starts.
	Watch    string
	CanCrash bool
}

func drawProgram(t *rapid.T) generatedProgram {
	verbs := []string{"put", "put", "delete", "create", "get", "get-serializable", "get-old", "get-in-txn", "other"}
	return generatedProgram{
		Verbs:          rapid.SliceOfN(rapid.SampledFrom(verbs), 1, 3).Draw(t, "verbs"),
		Deadline:       rapid.SampledFrom([]time.Duration{0, time.Second, 15 * time.Second}).Draw(t, "deadline"),
		RequiresLeader: rapid.Bool().Draw(t, "leader"),
		Watch:          rapid.SampledFrom([]string{"", "from-now", "from-revision"}).Draw(t, "watch"),
		CanCrash:       rapid.Bool().Draw(t, "crash"),
	}
}

// observation is what a program has seen, without times and revisions. A fault of Run can hit the requests and the watch
// together, which would be two faults for Explore, so they are compared separately.
type observation struct {
	// requests has the results up to the first error or crash, and the final value.
	requests string
	// watch has the first response.
	watch string
}

func (p generatedProgram) run(c *Cluster) (seen observation) {
	ctx := c.t.Context()
	reliable := c.ReliableClient()
	_, _ = reliable.Put(ctx, "k", "first")
	if p.RequiresLeader {
		ctx = clientv3.WithRequireLeader(ctx)
	}

	firstResponse := make(chan clientv3.WatchResponse, 1)
	if p.Watch != "" {
		start := map[string]int64{"from-revision": 3}[p.Watch]
		events := c.Client().Watch(ctx, "w", clientv3.WithRev(start), clientv3.WithPrevKV())
		go func() { firstResponse <- <-events }()
	}

	var starts atomic.Int64
	results := make(chan string, len(p.Verbs)+1)
	main := func(client *clientv3.Client) {
		if starts.Add(1) > 1 {
			results <- "crash"
			return
		}
		for i, isOK := 0, true; i < len(p.Verbs) && isOK; i++ {
			time.Sleep(700 * time.Millisecond)
			var result string
			result, isOK = p.send(ctx, client, reliable, i)
			results <- result
		}
	}
	if p.CanCrash {
		c.Process(main)
	} else {
		main(c.Client())
	}

	for len(results) > 0 {
		seen.requests += <-results + "; "
	}
	if p.Watch != "" {
		seen.watch = watchTwoWrites(c, reliable, firstResponse)
	}

	final, _ := reliable.Do(c.t.Context(), clientv3.OpGet("k"))
	seen.requests += formatResult(final)
	return seen
}

// send sends the request with an index.
func (p generatedProgram) send(ctx context.Context, client, reliable *clientv3.Client, i int) (result string, isOK bool) {
	put := clientv3.OpPut("k", fmt.Sprint(i))
	get := clientv3.OpGet("k")
	isMissing := []clientv3.Cmp{clientv3.Compare(clientv3.Version("k"), "=", 0)}
	op := map[string]clientv3.Op{
		"put": put, "other": put, "delete": clientv3.OpDelete("k"), "get": get,
		"create":           clientv3.OpTxn(isMissing, []clientv3.Op{put}, nil),
		"get-in-txn":       clientv3.OpTxn(isMissing, []clientv3.Op{get}, nil),
		"get-serializable": clientv3.OpGet("k", clientv3.WithSerializable()),
		"get-old":          clientv3.OpGet("k", clientv3.WithRev(2)),
	}[p.Verbs[i]]

	if p.Verbs[i] == "other" {
		client = reliable
	} else if p.Deadline > 0 {
		limited, cancel := context.WithTimeout(ctx, p.Deadline)
		defer cancel()
		ctx = limited
	}

	r, err := client.Do(ctx, op)
	if err != nil {
		return errorName(err), false
	}
	return formatResult(r), true
}

func formatResult(r clientv3.OpResponse) string {
	switch {
	case r.Get() != nil && r.Get().Count > 0:
		return fmt.Sprintf("%s in version %d", r.Get().Kvs[0].Value, r.Get().Kvs[0].Version)
	case r.Del() != nil:
		return fmt.Sprint("deleted ", r.Del().Deleted)
	case r.Txn() != nil:
		return fmt.Sprint(r.Txn().Succeeded)
	}
	return "nothing"
}

func watchTwoWrites(c *Cluster, reliable *clientv3.Client, firstResponse <-chan clientv3.WatchResponse) string {
	for range 2 {
		_, _ = reliable.Put(c.t.Context(), "w", "")
	}

	select {
	case r := <-firstResponse:
		text := errorName(r.Err())
		for _, e := range r.Events {
			text += fmt.Sprintf(", version %d (previous: %v, newest: %v)", e.Kv.Version, e.PrevKv != nil, e.Kv.ModRevision == r.Header.Revision)
		}
		return text
	case <-time.After(time.Minute):
		return outcome.SilentWatch.Name
	}
}

// Whatever a program observes under Run with one fault occurs in a schedule of Explore, or the verdict warns of it.
func TestRunAndExploreAgree(t *testing.T) {
	depth.SkipIfShort(t, "it runs each program under many seeds and schedules")
	depth.FewerChecks(t)
	distinct := 0
	rapid.Check(t, func(rt *rapid.T) {
		p := drawProgram(rt)
		s := config.Settings{MaxFaults: 1, MaxDelay: 3 * time.Second}
		// causes has the fault for each part of an observation that no schedule has had yet.
		causes := map[string]string{}
		for _, s.Seed = range rapid.SliceOfN(rapid.Uint64(), 3, 3).Draw(rt, "seeds") {
			for _, f := range runSeed(t, s, nil, func(c *Cluster) { p.run(c) }).Faults {
				runSeed(t, s, seedtest.Selection{f.ID}, func(c *Cluster) {
					seen := p.run(c)
					causes[seen.requests], causes[seen.watch] = fmt.Sprint(c.sim.Faults()), fmt.Sprint(c.sim.Faults())
				})
			}
		}
		distinct += len(causes)

		_, isSilent := causes[outcome.SilentWatch.Name]
		delete(causes, outcome.SilentWatch.Name)
		// One outage can make each serializable read stale, and then fail a request. The verdict names its bound.
		s.MaxFaults += strings.Count(fmt.Sprint(p.Verbs[:len(p.Verbs)-1]), "serializable")
		search, isComplete := findSchedule(t, s, func(c *Cluster) bool {
			seen := p.run(c)
			delete(causes, seen.requests)
			delete(causes, seen.watch)
			return len(causes) == 0
		})
		if !isComplete || (isSilent && search.Caveats&explore.SilentWatch == 0) {
			rt.Fatalf("%+v: none of %d schedules has %q (silent watch: %v)", p, search.Finished, causes, isSilent)
		}
	})
	if distinct == 0 {
		t.Error("no seed had a fault, so nothing was compared")
	}
	t.Log(distinct, "observations were compared")
}
