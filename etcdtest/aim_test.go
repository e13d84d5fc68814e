package etcdtest_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

var (
	editedFlag = flag.Bool("edited", false, "make a change to formerLeader that does not fix it")
	fixedFlag  = flag.Bool("fixed", false, "fix formerLeader and periodicClaim")
	exitsFlag  = flag.Bool("exits", false, "let formerLeader exit when it loses its session, which does not fix it")
	startTime  = time.Now()
)

// whileLeading calls work every few seconds while the client leads.
func whileLeading(t *testing.T, client *clientv3.Client, work func(context.Context, *concurrency.Election)) {
	for ctx := clientv3.WithRequireLeader(t.Context()); ctx.Err() == nil; time.Sleep(time.Second) {
		s := retry(func() (*concurrency.Session, error) {
			return concurrency.NewSession(client, concurrency.WithContext(ctx))
		})
		e := concurrency.NewElection(s, "leader")
		for err := e.Campaign(s.Ctx(), ""); err == nil && s.Ctx().Err() == nil; time.Sleep(5 * time.Second) {
			work(s.Ctx(), e)
		}
		s.Orphan()
	}
}

// formerLeader writes without comparing its election key.
func formerLeader(t *testing.T, cluster *etcdtest.Cluster) {
	for range 2 {
		lead := func(ctx context.Context, client *clientv3.Client, e *concurrency.Election) {
			if *exitsFlag {
				go func() {
					<-ctx.Done()
					cluster.Exit()
				}()
			}
			op := clientv3.OpPut("state", fmt.Sprintf("%06d", e.Rev()))
			if *editedFlag {
				_, _ = client.Put(ctx, "audit", "")
			}
			if *fixedFlag {
				leads := clientv3.Compare(clientv3.CreateRevision(e.Key()), "=", e.Rev())
				op = clientv3.OpTxn([]clientv3.Cmp{leads}, []clientv3.Op{op}, nil)
			}
			_, _ = client.Do(ctx, op)
		}
		go cluster.Process(func(client *clientv3.Client) {
			whileLeading(t, client, func(ctx context.Context, e *concurrency.Election) { lead(ctx, client, e) })
		})
		time.Sleep(time.Millisecond)
	}

	go func() {
		for r := range cluster.ReliableClient().Watch(t.Context(), "state", clientv3.WithPrevKV()) {
			for _, e := range r.Events {
				if e.PrevKv != nil && string(e.Kv.Value) < string(e.PrevKv.Value) {
					t.Error("a former leader has written")
				}
			}
		}
	}()
	cluster.WaitForFaults()
	time.Sleep(time.Second)
}

// periodicClaim first runs long after a seed's faults, and its test counts the periods.
func periodicClaim(t *testing.T, cluster *etcdtest.Cluster) {
	client := cluster.Client()
	var runs atomic.Int64
	go func() {
		for range time.Tick(3 * time.Minute) {
			if err := (trial{t, cluster, !*fixedFlag}).claim(client, fmt.Sprint("run/", runs.Add(1))); err != nil {
				t.Error(err)
			}
		}
	}()
	go putForAMinute(t, cluster, func() {})

	cluster.WaitForFaults()
	for runs.Load() == 0 {
		time.Sleep(time.Second)
	}
	_, _ = client.Get(t.Context(), "report")
	if runs.Load() != 1 {
		t.Error("too many runs")
	}
}

func givesUp(t *testing.T, cluster *etcdtest.Cluster) {
	client := cluster.Client()
	var last atomic.Int64
	last.Store(time.Now().Unix())
	go func() {
		for ; time.Now().Unix()-last.Load() < 180; time.Sleep(5 * time.Second) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if _, err := client.Put(ctx, "k", ""); err == nil {
				last.Store(time.Now().Unix())
			}
			cancel()
		}
		<-t.Context().Done()
	}()
	cluster.Eventually(time.Minute, func(context.Context) error {
		if time.Now().Unix()-last.Load() > 10 {
			return errors.New("it has given up")
		}
		return nil
	})
}

const crashMayBeCause = "The simulated crash may be the cause: "

// worksElsewhere is correct, but does its work without etcd. So a crash does not stop that, unless it touches a Lock.
func worksElsewhere(touches bool) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		var work atomic.Int64
		go cluster.Process(func(client *clientv3.Client) {
			go func() { _ = put(t, client) }()
			for ; t.Context().Err() == nil; time.Sleep(time.Second) {
				if touches {
					cluster.Lock("work").Touch(0)
				}
				work.Add(1)
			}
		})
		cluster.WaitForFaults()
		work.Store(0)
		time.Sleep(10 * time.Second)
		if work.Load() > 11 {
			t.Error("two are working")
		}
	}
}

func registersHandler(once func(func()) func()) test {
	register := once(func() { http.Handle("/healthz", http.NotFoundHandler()) })
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		cluster.Process(func(client *clientv3.Client) {
			register()
			_ = put(t, client)
		})
	}
}

// panicsWhen has a session, and panics when the given channel is closed.
func panicsWhen(signal func(*testing.T, *concurrency.Session) <-chan struct{}) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		s := retry(func() (*concurrency.Session, error) { return concurrency.NewSession(client, concurrency.WithTTL(5)) })
		go func() {
			<-signal(t, s)
			panic("on purpose")
		}()
		cluster.WaitForFaults()
	}
}

// slowStandby has a standby that polls at the given times. Only the last poll comes after the leader's lease.
func slowStandby(polls ...time.Duration) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		leader, standby := cluster.Client(), cluster.Client()
		_ = put(t, standby)
		_, _ = leader.Grant(t.Context(), 15)
		for _, d := range polls {
			time.AfterFunc(d, func() { _, _ = standby.Get(t.Context(), "state") })
		}
		time.AfterFunc(slices.Max(polls), func() { _, _ = standby.Put(t.Context(), "state", "") })

		if r, err := leader.Put(t.Context(), "state", "", clientv3.WithPrevKV()); err == nil && r.PrevKv != nil {
			t.Error("overwritten")
		}
	}
}

// manySites has 18 sites, because only eight key patterns per line are told apart.
func manySites(t *testing.T, cluster *etcdtest.Cluster) {
	client := cluster.Client()
	for key := range strings.SplitSeq("abcdefghijkl", "") {
		_, _ = client.Put(t.Context(), key, "")
		_, _ = client.Get(t.Context(), key)
	}
}

func init() {
	type options = []etcdtest.Option
	pausesLeader := etcdtest.Only(etcdtest.Fault{Kind: faults.ProgramPause, At: "write", In: "formerLeader"})
	pausesWrites := etcdtest.Only(etcdtest.Fault{Kind: faults.ProgramPause, At: "write"})
	crashes := options{only(faults.ProgramCrash)}
	for name, s := range map[string]subject{
		"former-leader": {
			test: formerLeader, options: options{only(faults.ProgramPause, faults.LeaseOutage)}, fails: true, slow: true,
			want: []string{"suspended for 1m15s before put state", `Kind: faults.ProgramPause, At: "write", In: "formerLeader"`},
		},
		"former-leader-with-seeds": {
			test: formerLeader, options: options{etcdtest.AimedRuns(0), etcdtest.Seeds(12)}, fails: true, slow: true,
			want: []string{"program-pause: c.: put state .* is held"},
		},
		"only-after-edit": {test: formerLeader, options: options{pausesLeader}, flags: []string{"-edited"}, fails: true, slow: true, want: []string{"has written"}},
		"only-after-exit": {test: formerLeader, options: options{pausesLeader}, flags: []string{"-exits"}, fails: true, slow: true, want: []string{"has written"}},
		"only-a-kind": {
			test: formerLeader, options: options{etcdtest.Only(etcdtest.Fault{Kind: faults.ProgramPause}), etcdtest.Seeds(12)},
			fails: true, slow: true, want: []string{"has written"},
		},
		"only-after-fix":   {test: formerLeader, options: options{pausesLeader}, flags: []string{"-fixed"}, want: []string{"ok +txn state"}, unwanted: "seed="},
		"only-in-debugger": {test: formerLeader, options: options{pausesLeader}, flags: []string{"-castaway.isolate=false"}, fails: true, want: []string{"has written"}},
		"only-after-renaming": {
			test: putOnce, options: options{pausesLeader}, fails: true,
			want: []string{"nothing was tested: no write in formerLeader. These functions have one: put, putOnce"},
		},
		"only-without-faults": {test: putWithoutFaults, options: options{pausesLeader}, fails: true, want: []string{"nothing was tested"}},
		"only-invalid": {
			test: putOnce, options: options{etcdtest.Only(etcdtest.Fault{Kind: faults.LateWrite, At: "put"})},
			fails: true, want: []string{`expected one of .*"write".* found "put"`},
		},
		"seed-becomes-site": {
			test: func(t *testing.T, cluster *etcdtest.Cluster) { putForAMinute(t, cluster, t.Fail) }, fails: true, slow: true,
			options: options{only(faults.LostResponse)}, flags: []string{"-castaway.seed=0"}, want: []string{`faults.LostResponse, At: "write"`},
		},
		"seed-becomes-kind": {
			test: func(t *testing.T, cluster *etcdtest.Cluster) { putForAMinute(t, cluster, t.Fail) }, fails: true, slow: true,
			options: options{only(faults.QuorumLoss)}, want: []string{`Fault.Kind: faults.QuorumLoss}`},
		},
		"periodic": {test: periodicClaim, options: options{only(faults.LostResponse)}, fails: true, slow: true, want: []string{`no response to txn run/\*`}},
		"periodic-fixed": {
			test: periodicClaim, flags: []string{"-fixed"}, slow: true,
			options: options{etcdtest.Accept("the test counts periods", "too many runs")},
			want:    []string{"No fault was tested at get report .* only after the faults have ended", `ok +known +txn run/\*`, "accepted"},
		},
		"gives-up": {
			test: givesUp, fails: true, slow: true, readsStacks: true, options: options{etcdtest.Timeout(5 * time.Minute)},
			want:     []string{`given up\n +a goroutine waits at aim_test.go`, "long-outage: "},
			unwanted: "also fails without faults",
		},
		"gives-up-on-purpose": {test: givesUp, options: options{etcdtest.Without(faults.LongOutage)}},
		"second-fault": {
			test: registerAgain(3), options: options{only(faults.LeaseOutage, faults.LostRequest)}, fails: true, slow: true,
			want: []string{`-castaway.only=lease-outage:\w+:\w+,lost-request:write:registerAgain`},
		},
		"short-pause": {
			options: options{only(faults.ProgramPause, faults.LeaseOutage)}, fails: true,
			want: []string{`didn't outlast its lease.*WaitForFaults.*\n.*Without\(faults.ProgramPause\)`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				go whileLeading(t, cluster.Client(), func(context.Context, *concurrency.Election) {})
				time.Sleep(30 * time.Second)
			},
		},
		"budget": {
			test: manySites, options: options{etcdtest.AimedRuns(17)},
			want: []string{"17 aimed runs passed", `No fault was tested at get \* .*budget`, `Skipped \d+ aimed runs`}, unwanted: "No fault was tested at put",
		},

		"works-after-crash": {
			test: worksElsewhere(false), options: crashes, fails: true, readsStacks: true,
			want: []string{"program fails:\n.*two are working", crashMayBeCause + `.*kept running at aim_test.go:\d+`, "To add a regression test"},
		},
		"works-through-touch": {test: worksElsewhere(true), options: crashes},
		"registers-twice": {
			test: registersHandler(func(f func()) func() { return f }), options: crashes, fails: true,
			want: []string{"program fails:\n.*panic: ", crashMayBeCause + ".*global variables"}, unwanted: "on purpose",
		},
		"keeps-a-flag": {
			options: crashes, fails: true, readsStacks: true, want: []string{crashMayBeCause + `.*skipped .*defer isBusy.Store`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				var isBusy atomic.Bool
				cluster.Process(func(client *clientv3.Client) {
					if isBusy.Swap(true) {
						t.Error("it is busy for ever")
					}
					defer isBusy.Store(false)
					_ = put(t, client)
				})
			},
		},
		"fails-after-its-crash": {
			options: crashes, fails: true, want: []string{crashMayBeCause + ".*crashed process failed the test"},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				cluster.Process(func(client *clientv3.Client) {
					done := make(chan bool)
					go func() {
						select {
						case <-done:
						case <-time.After(20 * time.Second):
							t.Error("the put takes too long")
						}
					}()
					_ = put(t, client)
					close(done)
				})
				cluster.WaitForFaults()
			},
		},
		"slow-standby":  {test: slowStandby(80 * time.Second), options: options{pausesWrites}, fails: true, want: []string{"overwritten"}},
		"early-standby": {test: slowStandby(10*time.Second, 80*time.Second), options: options{pausesWrites}, fails: true, slow: true, want: []string{"overwritten"}},
		"short-pause-on-request": {
			test: slowStandby(80 * time.Second), options: options{pausesWrites, etcdtest.Without(faults.LongOutage)},
		},
		"late-after-the-end": {
			options: options{only(faults.LateWrite)}, want: []string{`part +put`, "ended during the fault.*\n.*late-write"},
			test: func(t *testing.T, cluster *etcdtest.Cluster) { // it ends before a second write, which the fault waits for
				for client := cluster.Client(); put(t, client) != nil; {
				}
			},
		},
		"locks-twice": {
			options: options{etcdtest.Only(etcdtest.Fault{Kind: faults.LostResponse, At: "write"})}, rebuilds: true,
			want: []string{`(?s)warning: Passed with a warning: .*waits for a mutex.*-castaway.only=lost-response`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				go func() {
					var mu sync.Mutex
					mu.Lock()
					if put(t, cluster.Client()) != nil {
						mu.Lock()
					}
				}()
				cluster.WaitForFaults()
			},
		},
		"registers-once": {test: registersHandler(sync.OnceFunc), options: append(crashes, etcdtest.Seeds(10))},
		"panics-without-session": {
			test:    panicsWhen(func(_ *testing.T, s *concurrency.Session) <-chan struct{} { return s.Done() }),
			options: options{etcdtest.Without(faults.LeaseOutage), etcdtest.Seeds(10)}, want: []string{"Not tested: .*lost a session"},
		},
		"panics-anyway": {
			options: options{etcdtest.Without(faults.LeaseOutage)}, fails: true, want: []string{"program fails:\n.*on purpose"},
			test: panicsWhen(func(t *testing.T, _ *concurrency.Session) <-chan struct{} {
				ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
				t.Cleanup(cancel)
				return ctx.Done()
			}),
		},
		"saw-the-real-clock": {test: func(t *testing.T, cluster *etcdtest.Cluster) {
			time.Sleep(time.Second - time.Since(startTime))
			putWithoutFaults(t, cluster)
		}},
		"tiny-timer": {
			options: options{etcdtest.AimedRuns(0), etcdtest.Seeds(1)}, fails: true, slow: true, readsStacks: true, want: []string{noVerdict + ".*tiny timer"},
			test: func(*testing.T, *etcdtest.Cluster) {
				for {
					<-time.After(time.Nanosecond)
				}
			},
		},
		"seeded-runtime": {
			rebuilds: true, flags: []string{"-castaway.rebuild"}, options: options{etcdtest.Seeds(10)},
			fails: true, want: []string{`in \d of 10 random runs`}, unwanted: "not deterministic",
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				putWithoutFaults(t, cluster)
				if rand.N(2) == 0 {
					t.Fail()
				}
			},
		},
	} {
		s.aims = true
		subjects["aimed-"+name] = s
	}
}

func runSubject(t *testing.T, name string, flags ...string) string {
	child := subjectCommand(name, append(flags, "-test.v")...)
	child.Env = append(child.Env, "TMPDIR="+t.TempDir())
	out, _ := child.CombinedOutput() // the output has the verdict
	return string(out)
}

// The printed flag repeats a failure with two faults, and the page quotes the code of its hazard and of the failure.
func TestAimedReport(t *testing.T) {
	depth.SkipIfShort(t, "it searches twice")
	printed := regexp.MustCompile(`-castaway.only=\S+`).FindString(runSubject(t, "aimed-second-fault"))
	out := runSubject(t, "aimed-second-fault", printed)
	page, _ := os.ReadFile(regexp.MustCompile(`\S+\.html`).FindString(out))
	if !regexp.MustCompile(`(?s)<mark>[^<]*client.Put.*<mark>[^<]*not registered`).Match(page) {
		t.Errorf("with %s:\n%s\n%s", printed, out, page)
	}
}

// Each cell of the table is tested by exactly one shard.
func TestAimedShards(t *testing.T) {
	cellsOf := func(shard string) []string {
		row := regexp.MustCompile(`(.*) put k \(`).FindStringSubmatch(runSubject(t, "aimed-gives-up-on-purpose", "-castaway.shard="+shard))
		return strings.Fields(row[1])
	}
	first, second := cellsOf("0/2"), cellsOf("1/2")
	for i := range 4 {
		if both := []string{first[i], second[i]}; !slices.Contains(both, "ok") || !slices.Contains(both, "shard") {
			t.Errorf("the shards have %q and %q", first, second)
		}
	}
}
