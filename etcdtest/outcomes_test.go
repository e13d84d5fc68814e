package etcdtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/etcdtest/internal/config"
	"github.com/castaway-kv/castaway/etcdtest/internal/explore"
	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/internal/wire"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
)

// runSeed calls test on the simulated cluster, and returns the faults that it has had.
func runSeed(t *testing.T, s config.Settings, only seedtest.Selection, test func(*Cluster)) (r inject.Result) {
	s.HasFaults = true
	runInBubble(t, func(t *testing.T) {
		c := startCluster(t, &s, inject.Config{Only: only})
		defer c.finish("")
		test(c)
		if r = c.sim.Result(); r.Verdict > seedtest.Untested {
			t.Error(r.Reason)
		}
	})
	return r
}

// findSchedule explores test until it returns true.
func findSchedule(t *testing.T, s config.Settings, test func(*Cluster) bool) (search *explore.Search, isFound bool) {
	defer explore.UseOneThread()()
	search = &explore.Search{Limit: 20_000}
	for next := search.Next(1); len(next) > 0 && !isFound; next = search.Next(1) {
		runInBubble(t, func(t *testing.T) {
			config := explore.Config{Schedule: next[0], Progress: new(atomic.Int64)}
			c := startExploration(t, &s, config, func(_ wire.Ending, text string) { panic(text) })
			isFound = test(c)
			search.Add(c.stopExploration())
			c.closeClients()
		})
	}
	return search, isFound
}

// observer looks for an outcome. It only uses what any client can see.
type observer struct {
	*Cluster
	ctx              context.Context // that of the attempt
	client, reliable *clientv3.Client
	// key is new in each attempt.
	key string
}

// observe makes attempts until one returns true.
func observe(c *Cluster, attempts int, attempt func(observer) bool) (isSeen bool) {
	o := observer{Cluster: c, client: c.Client(), reliable: c.ReliableClient()}
	for i := 0; i < attempts && !isSeen; i++ {
		ctx, cancel := context.WithCancel(c.t.Context())
		o.ctx = ctx
		o.key = fmt.Sprint("k", i)
		isSeen = attempt(o)
		cancel()
		time.Sleep(100 * time.Millisecond)
	}
	return isSeen
}

func (o observer) put(options ...clientv3.OpOption) error {
	_, err := o.client.Put(o.ctx, o.key, "", options...)
	return err
}

// write and exists use the reliable client.
func (o observer) write() (revision int64) {
	r, _ := o.reliable.Put(o.ctx, o.key, "")
	return r.Header.Revision
}

func (o observer) exists(after time.Duration) bool {
	time.Sleep(after)
	r, _ := o.reliable.Get(o.ctx, o.key)
	return r.Count > 0
}

func (o observer) isAlive(id clientv3.LeaseID) bool {
	r, _ := o.reliable.TimeToLive(o.ctx, id)
	return r.TTL >= 0
}

// session returns a session that lasts for the attempt, or nil.
func (o observer) session() *concurrency.Session {
	s, _ := concurrency.NewSession(o.client, concurrency.WithTTL(3), concurrency.WithContext(o.ctx))
	return s
}

// firstOfTwo returns the first response of a watch whose key changes twice.
func (o observer) firstOfTwo() clientv3.WatchResponse {
	events := o.client.Watch(o.ctx, o.key, clientv3.WithRev(o.write()+1), clientv3.WithPrevKV())
	o.write()
	o.write()
	return <-events
}

// stream writes eleven keys, and counts those that GetStream returns.
func (o observer) stream() (keys int, err error) {
	var puts []clientv3.Op
	for i := range 11 {
		puts = append(puts, clientv3.OpPut(fmt.Sprint("stream/", i), ""))
	}
	_, _ = o.reliable.Txn(o.ctx).Then(puts...).Commit()

	messages, err := o.client.GetStream(o.ctx, "stream/", clientv3.WithPrefix())
	if err != nil {
		return 0, err
	}
	for m := range messages {
		keys, err = keys+len(m.GetKvs()), m.Err()
	}
	return keys, err
}

// errorName returns the name of the first row with an error, or else its text.
func errorName(err error) string {
	if status.Code(err) == codes.Unavailable { // etcd's own errors have another type
		return outcome.BrokenConnection.Name
	}
	for _, o := range outcome.Table {
		if o.Err != nil && err != nil && rpctypes.ErrorDesc(o.Err) == rpctypes.ErrorDesc(err) {
			return o.Name
		}
	}
	return fmt.Sprint(err)
}

// observeError sends a request with the traits that an error needs.
func observeError(row *outcome.Outcome) func(observer) bool {
	return func(o observer) bool {
		ctx := o.ctx
		op := clientv3.OpPut(o.key, "")
		switch {
		case row.Needs.Has(outcome.Deadline):
			limited, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			ctx = limited
		case row.Needs.Has(outcome.RequiresLeader):
			ctx = clientv3.WithRequireLeader(ctx)
		case row.Needs.Has(outcome.Linearizable):
			op = clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpGet(o.key)}, nil)
		}
		_, err := o.client.Do(ctx, op)
		return errorName(err) == row.Name
	}
}

// observers has an attempt for each row that is more than an error.
var observers = map[*outcome.Outcome]func(observer) bool{
	outcome.LostResponse: func(o observer) bool { return o.put() != nil && o.exists(0) },
	outcome.LateWrite:    func(o observer) bool { return o.put() != nil && !o.exists(0) && o.exists(11*time.Second) },
	outcome.LostRequest:  func(o observer) bool { return o.put() != nil && !o.exists(time.Minute) },
	outcome.StaleRead: func(o observer) bool {
		o.write()
		time.Sleep(time.Second)
		r, err := o.client.Get(o.ctx, o.key, clientv3.WithSerializable())
		return err == nil && r.Count == 0
	},
	outcome.Compacted: func(o observer) bool {
		_, err := o.client.Get(o.ctx, o.key, clientv3.WithRev(o.write()))
		return errors.Is(err, rpctypes.ErrCompacted)
	},
	outcome.BrokenStream: func(o observer) bool {
		keys, err := o.stream()
		return keys == 10 && status.Code(err) == codes.Unavailable
	},
	outcome.CompactedStream: func(o observer) bool {
		keys, err := o.stream()
		return keys == 10 && errors.Is(err, rpctypes.ErrCompacted)
	},
	outcome.HeldMessage: func(o observer) bool {
		result := make(chan error, 1)
		go func() { result <- o.put() }()
		return !o.exists(time.Second) && <-result == nil
	},
	outcome.SlowResponse: func(o observer) bool {
		result := make(chan error, 1)
		go func() { result <- o.put() }()
		return o.exists(time.Second) && len(result) == 0 && <-result == nil
	},
	outcome.InvalidToken: func(o observer) bool {
		o.AddUser(o.key, "secret", "")
		login, err := o.client.Authenticate(o.ctx, o.key, "secret")
		if err == nil {
			o.ctx = metadata.AppendToOutgoingContext(o.ctx, rpctypes.TokenFieldNameGRPC, login.Token)
			_ = o.put()
		}
		return errors.Is(o.put(), rpctypes.ErrInvalidAuthToken)
	},
	outcome.Resumed: func(o observer) bool { return len(o.firstOfTwo().Events) == 2 },
	outcome.Backlog: func(o observer) bool {
		r := o.firstOfTwo()
		return len(r.Events) == 1 && r.Header.Revision == r.Events[0].Kv.ModRevision+1
	},
	outcome.MissingPrevKV: func(o observer) bool {
		r := o.firstOfTwo()
		return len(r.Events) > 0 && r.Events[0].PrevKv == nil
	},
	outcome.LeaderlessWatch: func(o observer) bool {
		ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(o.ctx), 10*time.Second)
		defer cancel()
		r := <-o.client.Watch(ctx, o.key)
		return errors.Is(r.Err(), rpctypes.ErrNoLeader)
	},
	outcome.SilentWatch: func(o observer) bool {
		ctx, cancel := context.WithTimeout(o.ctx, 5*time.Minute)
		defer cancel()
		o.ctx = ctx
		return len(o.firstOfTwo().Events) == 0 && ctx.Err() != nil
	},
	outcome.ExpiredLease: func(o observer) bool {
		s := o.session()
		time.Sleep(5 * time.Second)
		return s != nil && !o.isAlive(s.Lease())
	},
	outcome.NewTerm: func(o observer) bool {
		first, _ := o.reliable.Get(o.ctx, o.key)
		time.Sleep(time.Second)
		second, err := o.client.Get(o.ctx, o.key)
		return err == nil && second.Header.RaftTerm > first.Header.RaftTerm
	},
	outcome.ExtendedLease: func(o observer) bool {
		lease, err := o.client.Grant(o.ctx, 10)
		time.Sleep(12 * time.Second)
		return err == nil && o.isAlive(lease.ID)
	},
	outcome.LostSession: func(o observer) bool {
		s := o.session()
		for i := 0; i < 10 && s != nil && s.Ctx().Err() == nil; i++ {
			time.Sleep(700 * time.Millisecond)
		}
		return s != nil && s.Ctx().Err() != nil && o.isAlive(s.Lease())
	},
	outcome.ProgramCrash: func(o observer) bool {
		var starts atomic.Int64
		o.Process(func(client *clientv3.Client) {
			starts.Add(1)
			_, _ = client.Put(o.ctx, o.key, "")
		})
		return starts.Load() > 1
	},
	outcome.ProgramPause: func(o observer) bool {
		s := o.session()
		began := time.Now()
		o.Lock("file").Touch(1)
		return s != nil && time.Since(began) > time.Second && !o.isAlive(s.Lease())
	},
	outcome.DeletedKey: func(o observer) bool {
		s := o.session()
		return s != nil && o.put(clientv3.WithLease(s.Lease())) == nil && !o.exists(0) && o.isAlive(s.Lease())
	},
	outcome.Restored: func(o observer) bool { return o.put() == nil && !o.exists(time.Second) && o.write() > 2 },
	outcome.Wiped:    func(o observer) bool { return o.put() == nil && !o.exists(time.Second) && o.write() == 2 },
	outcome.Replaced: func(o observer) bool {
		time.Sleep(time.Second)
		isOld := func(url string) bool { return url < "http://s4" }
		return o.client.Sync(o.ctx) == nil && !slices.ContainsFunc(o.client.Endpoints(), isOld)
	},
}

// Each row occurs on the simulated cluster, from its own kind of fault, and under Explore if it is a move. Neither has
// it without faults.
func TestEachOutcomeOccurs(t *testing.T) {
	for _, row := range outcome.Table {
		attempt := observers[row]
		if row.Class == outcome.Never {
			continue
		} else if attempt == nil {
			attempt = observeError(row)
		}

		t.Run(row.Name, func(t *testing.T) {
			kind := cmp.Or(row.Kind, faults.LostResponse)
			s := config.Settings{MaxFaults: 1, MaxDelay: 3 * time.Second, Kinds: faults.Set{With: []faults.Kind{kind}}}
			if row.Needs != 0 {
				search, isFound := findSchedule(t, s, func(c *Cluster) bool { return observe(c, 1, attempt) })
				if !isFound || search.Finished == 1 {
					t.Errorf("found by Explore: %v, after %d schedules", isFound, search.Finished)
				}
			}

			var isSeen bool
			runSeed(t, s, seedtest.Selection{}, func(c *Cluster) { isSeen = observe(c, 3, attempt) })
			if isSeen {
				t.Fatal("it is seen without faults")
			}

			isNeeded := func(k faults.Kind) bool { return k == kind || (row == outcome.ProgramPause && k == faults.LeaseOutage) }
			s.Kinds.Without = slices.DeleteFunc(faults.Kinds(), isNeeded)
			for ; !isSeen && s.Seed < 100; s.Seed++ {
				runSeed(t, s, nil, func(c *Cluster) { isSeen = observe(c, 200, attempt) })
			}
			if !isSeen {
				t.Error("none of 100 seeds has it")
			}
		})
	}
}

// clusterErrors returns the names of the errors in package rpctypes that can come from the state of the cluster, as
// opposed to the content of a request, by their text.
func clusterErrors(t *testing.T) map[string]string {
	dir, _ := exec.CommandContext(t.Context(), "go", "list", "-m", "-f={{.Dir}}", "go.etcd.io/etcd/api/v3").Output()
	source, err := os.ReadFile(strings.TrimSpace(string(dir)) + "/v3rpc/rpctypes/error.go")
	if err != nil {
		t.Fatal(err)
	}

	names := map[string]string{}
	const codes = `Unavailable|ResourceExhausted|DataLoss|Unauthenticated`
	for _, match := range regexp.MustCompile(`ErrGRPC(\w+) += .*codes\.(?:`+codes+`), "(.*)"`).FindAllStringSubmatch(string(source), -1) {
		names[match[2]] = match[1]
	}
	return names
}

func TestTableHasEachError(t *testing.T) {
	missing := clusterErrors(t)
	for _, row := range outcome.Table {
		delete(missing, rpctypes.ErrorDesc(row.Err))
	}

	// That one only refuses a change of the members.
	if len(missing) != 1 || missing[rpctypes.ErrUnhealthy.Error()] == "" {
		t.Errorf("the table lacks %v", missing)
	}
}

func TestGuidePrintsTable(t *testing.T) {
	const guide, heading = "../docs/test/outcomes.md", "| Outcome | What happens | Error | Kind | `Run` | `Explore` |\n"
	old, _ := os.ReadFile(guide)
	text, _, _ := strings.Cut(string(old), heading)
	text += heading + "|---|---|---|---|---|---|\n"

	for _, row := range outcome.Table {
		run := "default"
		if row.Class == outcome.Never {
			run = "never"
		} else if !new(faults.Set).Has(row.Kind) {
			run = "on request"
		}
		explored := run
		if row.Needs == 0 {
			explored = "never"
		}

		effect := map[outcome.Class]string{outcome.Ambiguous: " (effect unknown)", outcome.Refusal: " (no effect)"}[row.Class]
		message := strings.TrimPrefix(rpctypes.ErrorDesc(row.Err), "etcdserver: ")
		line := fmt.Sprintf("| %s | %s | `%s`%s | `%s` | %s | %s |\n", row.Name, row.Text, message, effect, row.Kind, run, explored)
		text += strings.ReplaceAll(line, "`` ", "")
	}
	golden.Check(t, guide, text)
}
