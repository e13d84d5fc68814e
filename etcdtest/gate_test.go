package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// These subjects check that a pass means that Run did what the test asked for.

// checkLeaks stands in for goleak. It fails if a goroutine of Castaway, gRPC, or the program is left.
func checkLeaks(t *testing.T) {
	var leaked string
	for range 500 {
		leaked = ""
		dump := make([]byte, 1<<20)
		for stack := range strings.SplitSeq(string(dump[:runtime.Stack(dump, true)]), "\n\n") {
			isOurs := strings.Contains(stack, "castaway/") || strings.Contains(stack, "grpc")
			if isOurs && !strings.Contains(stack, "testing.tRunner") && !strings.Contains(stack, "main.main") {
				leaked = stack
			}
		}
		if leaked == "" || strings.Contains(leaked, "(durable)") { // nothing can wake the latter
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	if leaked != "" {
		t.Error("found unexpected goroutines:", leaked)
	}
}

// leaksAfterTimeout abandons a goroutine if its request is slow.
func leaksAfterTimeout(t *testing.T, cluster *etcdtest.Cluster) {
	client, done := cluster.Client(), make(chan bool)
	go func() { done <- put(t, client) == nil }()
	select {
	case <-done:
	case <-time.After(2 * time.Second):
	}
	cluster.WaitForFaults()
}

func putsUntilDone(t *testing.T, cluster *etcdtest.Cluster) {
	client := cluster.Client()
	retry(func() (*clientv3.PutResponse, error) { return client.Put(t.Context(), "k", "v") })
}

func putsAndWaits(t *testing.T, cluster *etcdtest.Cluster) {
	client := cluster.Client()
	for range 20 {
		retry(func() (*clientv3.PutResponse, error) { return client.Put(t.Context(), "k", "v") })
		time.Sleep(time.Second)
	}
	cluster.WaitForFaults()
}

const noLongOutage = "nothing was tested: no long-outage fault occurred: .*WaitForFaults"

func asksForLongOutage(further ...etcdtest.Option) []etcdtest.Option {
	return append(further, etcdtest.With(faults.LongOutage), only(faults.LongOutage, faults.LostResponse))
}

// appendsInSTM appends twice if the response to its commit is lost.
func appendsInSTM(t *testing.T, cluster *etcdtest.Cluster) {
	client := cluster.Client()
	retry(func() (*clientv3.TxnResponse, error) {
		return concurrency.NewSTM(client, func(s concurrency.STM) error {
			s.Put("n", s.Get("n")+"x")
			return nil
		})
	})
	if value, _ := get(t, cluster.ReliableClient(), "n"); value != "x" {
		t.Error("it was appended twice")
	}
}

func putsWithWrongLease(t *testing.T, cluster *etcdtest.Cluster) {
	client := cluster.Client()
	for range 20 {
		_, _ = client.Put(t.Context(), "k", "", clientv3.WithLease(60))
		time.Sleep(time.Second)
	}
}

func takesLongLease(t *testing.T, cluster *etcdtest.Cluster) {
	cluster.EndFaults()
	_, _ = cluster.Client().Grant(t.Context(), 3600)
}

// spinsOnceClosed never blocks after its client has been closed.
func spinsOnceClosed(ctx context.Context, client *clientv3.Client) {
	for ctx.Err() == nil {
		<-client.Watch(ctx, "other")
	}
}

// hasRunBefore reports whether an earlier run had the same seed.
func hasRunBefore(t *testing.T) bool {
	return os.Mkdir(filepath.Join(os.TempDir(), path.Base(t.Name())), 0o700) != nil
}

// inRealTime blocks virtual time, and then calls test for seed 0. The other seeds pass.
func inRealTime(test test) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		sleepsUnderMutex()
		if strings.Contains(t.Name(), "seed=0/") {
			test(t, cluster)
		} else {
			putWithoutFaults(t, cluster)
		}
	}
}

// failsAtFirstError waits for an error, except in a rerun without faults, where there would be none.
func failsAtFirstError(t *testing.T, cluster *etcdtest.Cluster) {
	for client := cluster.Client(); !gotest.IsSet("castaway.faults"); time.Sleep(50 * time.Millisecond) {
		if put(t, client) != nil {
			reportUnsaved(t, "name")
			return
		}
	}
}

func inSubtests(test test) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		t.Parallel()
		if deadline, ok := t.Deadline(); ok && time.Until(deadline) < 0 && strings.Contains(t.Name(), "deadline") {
			t.Error("the deadline has passed")
		}
		for i := range 2 {
			t.Run(fmt.Sprint(i), func(t *testing.T) {
				t.Parallel()
				test(t, cluster)
			})
		}
	}
}

func init() {
	type options = []etcdtest.Option
	losses := options{only(faults.LostResponse)}
	quorumLoss := etcdtest.Fault{Kind: faults.QuorumLoss}
	harmless, unsaved := savesBoth(func(*testing.T, string) {}), savesBoth(reportUnsaved)
	pretend := func(*testing.T) { etcdtest.PretendGoleak() }
	var stored atomic.Int64

	for name, s := range map[string]subject{
		"subtests-and-deadline": {test: inSubtests(harmless), options: losses, want: []string{"ok +put k"}, unwanted: "real time"},
		"subtests-in-process": {
			test: inSubtests(harmless), flags: []string{"-castaway.isolate=false"}, want: []string{"3 random runs passed"},
		},
		"subtest-fails": {
			test: inSubtests(unsaved), options: losses, fails: true, want: []string{"fails:\n.*was not saved", "lost-response: "},
		},
		"subtest-is-named": {
			options: losses, fails: true, want: []string{"was not saved\n +Failed subtests: second_case\n"},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				t.Run("first case", func(*testing.T) {})
				t.Run("second case", func(t *testing.T) {
					if put(t, cluster.Client()) != nil {
						reportUnsaved(t, "name")
					}
				})
			},
		},
		"subtest-panics": {
			test: inSubtests(savesBoth(func(*testing.T, string) { panic("oh no") })), options: losses, fails: true,
			want: []string{"fails:\n *panic: oh no", `Failed subtests: \d\n`}, unwanted: "FailNow",
		},
		"subtest-does-not-recover": {
			fails: true, want: []string{"fails:\n.*it is stale"}, unwanted: "parent test",
			test: inSubtests(func(_ *testing.T, cluster *etcdtest.Cluster) {
				cluster.Eventually(0, func(context.Context) error { return errors.New("it is stale") })
			}),
		},
		"subtest-hangs": {
			fails: true, readsStacks: true, options: options{etcdtest.Timeout(time.Minute)}, want: []string{`gate_test.go:\d+ .*\(<-t.Context`},
			test: inSubtests(func(t *testing.T, _ *etcdtest.Cluster) {
				<-t.Context().Done()
			}),
		},

		"needs-real-time": {
			test:  func(t *testing.T, cluster *etcdtest.Cluster) { putOnce(t, cluster); sleepsUnderMutex() },
			fails: true, readsStacks: true, unwanted: "seed=",
			want: []string{`aimed runs need virtual time.*sleepsUnderMutex.*\n.*AimedRuns\(0\)`},
		},
		"one-run-needs-real-time": {
			test: savesBoth(func(*testing.T, string) { sleepsUnderMutex() }), options: losses, fails: true,
			want: []string{`AimedRuns\(0\)`},
		},
		"too-many-sites": {
			fails: true, slow: true, want: []string{"needs more than 200 aimed runs.*AimedRuns"},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				manySites(t, cluster)
				manySites(t, cluster)
				manySites(t, cluster)
				manySites(t, cluster)
			},
		},
		"too-many-schedules": {
			explores: true, fails: true, slow: true, want: []string{`default limit(?s:.*)MaxSchedules`},
			options: options{etcdtest.MaxFaults(3)},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				client := cluster.Client()
				for range 12 {
					_ = put(t, client)
				}
			},
		},
		"unsupported-kind": {
			explores: true, test: putOnce, options: options{etcdtest.With(faults.Wipe)}, fails: true,
			want: []string{"can't inject wipe faults: remove that kind from With"},
		},
		"long-and-short-lease": {
			options: options{only(faults.LeaseOutage, faults.LostRequest)}, want: []string{"lease of 1h0m0s .* was not tested"},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				_, _ = cluster.Client().Grant(t.Context(), 3600)
				openSession(cluster, 5)
				cluster.WaitForFaults()
			},
		},
		"long-lease-without-faults":     {test: takesLongLease},
		"long-lease-without-aimed-runs": {test: takesLongLease, options: options{etcdtest.AimedRuns(0)}},
		"long-outage":                   {test: putsAndWaits, options: asksForLongOutage()},
		// Only one of these two has the long outage.
		"long-outage-in-shard-0": {
			test: putsAndWaits, options: asksForLongOutage(etcdtest.Seeds(8)), flags: []string{"-castaway.shard=0/2"},
		},
		"long-outage-in-shard-1": {
			test: putsAndWaits, options: asksForLongOutage(etcdtest.Seeds(8)), flags: []string{"-castaway.shard=1/2"},
		},
		"long-outage-and-one-seed": {
			test: putsAndWaits, options: asksForLongOutage(), flags: []string{"-castaway.seed=0"},
		},
		"long-outage-in-process": {
			test: putsAndWaits, options: asksForLongOutage(), flags: []string{"-castaway.isolate=false"},
		},
		"long-outage-and-fewer-runs": {
			test: putsAndWaits, options: asksForLongOutage(), flags: []string{"-castaway.aimed=1"},
		},
		"long-outage-in-shard-without-waiting": {
			options: asksForLongOutage(), flags: []string{"-castaway.shard=0/2"}, fails: true, want: []string{noLongOutage},
			test: func(t *testing.T, cluster *etcdtest.Cluster) { // each shard gets some of these sites
				client := cluster.Client()
				for _, key := range strings.Fields("a b c d e f g h") {
					retry(func() (*clientv3.PutResponse, error) { return client.Put(t.Context(), key, "v") })
					retry(func() (*clientv3.GetResponse, error) { return client.Get(t.Context(), key) })
					retry(func() (*clientv3.DeleteResponse, error) { return client.Delete(t.Context(), key) })
					retry(func() (*clientv3.TxnResponse, error) { return client.Txn(t.Context()).Commit() })
					time.Sleep(2 * time.Second)
				}
			},
		},
		"long-outage-and-accepted-seeds": {
			options: asksForLongOutage(etcdtest.Accept("see #1", "put failed")), fails: true, want: []string{noLongOutage},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				client := cluster.Client()
				_, _ = client.Put(t.Context(), "first", "v") // an aimed run at this site passes
				for range 600 {
					if _, err := client.Put(t.Context(), "k", "v"); err != nil {
						panic("put failed") // the child then reports less than after t.Fatal
					}
					time.Sleep(time.Second / 10)
				}
			},
		},
		"long-outage-and-only-seeds": {
			test: putsAndWaits, options: asksForLongOutage(), flags: []string{"-castaway.aimed=0"},
		},
		"long-outage-and-more-runs": {
			test: putsUntilDone, options: asksForLongOutage(), flags: []string{"-castaway.aimed=1000"},
			fails: true, want: []string{noLongOutage},
		},
		"long-outage-without-waiting": {
			test: putsUntilDone, options: asksForLongOutage(), fails: true, want: []string{noLongOutage},
		},
		"long-outage-without-aimed-runs": {
			test: putsAndWaits, options: asksForLongOutage(etcdtest.AimedRuns(0)), fails: true, want: []string{noLongOutage},
		},
		"long-outage-beyond-the-limit": {
			test: putsAndWaits, options: asksForLongOutage(etcdtest.AimedRuns(1)), fails: true, want: []string{noLongOutage},
		},
		"ends-before-the-lease": {
			options: options{only(faults.LeaseOutage, faults.LostResponse)}, fails: true,
			want: []string{`no aimed run tested lease-outage.*WaitForFaults`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				client := cluster.Client()
				lease := retry(func() (*clientv3.LeaseGrantResponse, error) { return client.Grant(t.Context(), 60) })
				_, _ = client.KeepAlive(t.Context(), lease.ID)
				for range 15 {
					ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
					_, _ = client.Put(ctx, "k", "v", clientv3.WithLease(lease.ID))
					cancel()
					time.Sleep(time.Second)
				}
			},
		},
		"skips-without-faults": {
			test:  func(t *testing.T, cluster *etcdtest.Cluster) { putOnce(t, cluster); t.SkipNow() },
			fails: true, want: []string{`without faults, the test was skipped\n.*AimedRuns\(0\)`},
		},
		"one-seed-hangs-as-soon": {
			options: options{only(faults.QuorumLoss)}, flags: []string{"-castaway.seed=0"}, slow: true,
			test:  savesBoth(func(*testing.T, string) { time.Sleep(4 * time.Hour) }),
			fails: true, want: []string{"did not end within 3h"},
		},
		"accepts-a-chosen-fault": {
			slow: true,
			options: options{
				etcdtest.Seeds(20), etcdtest.With(faults.Wipe), etcdtest.Accept("see #1", "gone", etcdtest.Fault{Kind: faults.Wipe}),
			},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				set(t, cluster.ReliableClient(), "base", "v")
				harmless(t, cluster)
				cluster.WaitForFaults()
				if value, _ := get(t, cluster.ReliableClient(), "base"); value == "" {
					t.Error("the key is gone")
				}
			},
		},

		"refusals": {
			test: putsWithWrongLease, fails: true,
			want: []string{`refused every request, starting with Put at gate_test.go:\d+.* \(requested lease not found\)`},
		},
		"refusals-in-random-runs": {
			test: putsWithWrongLease, options: options{etcdtest.AimedRuns(0)}, fails: true, want: []string{"refused every request"},
		},
		"refusals-on-purpose": {test: func(t *testing.T, cluster *etcdtest.Cluster) {
			cluster.EndFaults()
			putsWithWrongLease(t, cluster)
		}},
		"stm": {test: appendsInSTM, options: losses, fails: true, want: []string{"appended twice", "only=lost-response:write:"}},

		"bug-of-random-runs": {
			test: unsaved, want: []string{`in 0 aimed runs and \d random`},
			options: options{
				only(faults.QuorumLoss, faults.ProgramPause, faults.LeaseOutage), etcdtest.Accept("see #1", "not saved", quorumLoss),
			},
		},
		"fixed-bug-of-random-runs": {
			test: harmless, fails: true, want: []string{`remove the Accept option "see #1"`}, unwanted: "runs passed",
			options: options{only(faults.QuorumLoss), etcdtest.Accept("see #1", "not saved", quorumLoss)},
		},
		"bug-that-might-be-fixed": {
			options: options{
				only(faults.QuorumLoss), etcdtest.AimedRuns(0), etcdtest.Accept("see #1", "not saved", quorumLoss),
			},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				if hasRunBefore(t) {
					sleepsUnderMutex()
				}
				harmless(t, cluster)
			},
			fails: true, want: []string{`no verdict on the Accept option "see #1"`}, unwanted: "no longer",
		},
		"bug-in-real-time": {
			test: inRealTime(failsAtFirstError), want: []string{`accepted "not saved"`}, slow: true,
			options: options{
				only(faults.LostResponse), etcdtest.AimedRuns(0),
				etcdtest.Accept("see #1", "not saved", etcdtest.Fault{Kind: faults.LostResponse}),
			},
		},
		"other-bug-in-real-time": {
			test:    inRealTime(func(t *testing.T, _ *etcdtest.Cluster) { reportUnsaved(t, "name") }),
			options: options{etcdtest.AimedRuns(0), etcdtest.Accept("see #1", "not saved", quorumLoss)},
			fails:   true, slow: true, want: []string{`remove the Accept option.*\n.*another bug`},
		},
		"other-bug-without-faults": {
			options: options{only(faults.QuorumLoss), etcdtest.Accept("see #1", "not saved", quorumLoss)},
			fails:   true, want: []string{`remove the Accept option.*\n.*another bug`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				harmless(t, cluster)
				if strings.HasSuffix(t.Name(), "seed=1") {
					reportUnsaved(t, "name")
				}
			},
		},
		"fixed-bug-in-a-shard": {
			test: harmless, flags: []string{"-castaway.shard=0/2"},
			options: options{only(faults.QuorumLoss), etcdtest.Accept("see #1", "not saved", quorumLoss)},
		},
		"fixed-bug-with-a-limit": {
			test: harmless, fails: true, want: []string{"remove the Accept option"},
			options: options{etcdtest.AimedRuns(2), etcdtest.Accept("see #1", "not saved")},
		},
		"vague-message": {
			test: savesBoth(func(t *testing.T, _ string) { t.Error("wrong") }), options: losses, fails: true,
			want: []string{`longer message.*\n.*"gate_test.go:\*wrong"`},
		},
		"counts-across-runs": {
			options: losses, fails: true, unwanted: "Accept", want: []string{"a check around Run fails:\n.*too few\n.*across runs"},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				if put(t, cluster.Client()) == nil {
					stored.Add(1)
				}
			},
			after: func(t *testing.T) {
				if stored.Load() == 0 {
					t.Error("too few")
				}
			},
		},

		"no-leak":              {test: harmless, options: losses, before: pretend, after: checkLeaks},
		"no-leak-in-real-time": {test: putUnderMutex, options: options{etcdtest.AimedRuns(0)}, before: pretend, after: checkLeaks},
		"no-leak-in-schedules": {test: putOnce, explores: true, before: pretend, after: checkLeaks},
		"no-leak-but-a-crash": {
			test: worksElsewhere(true), options: options{only(faults.ProgramCrash)}, before: pretend, after: checkLeaks,
		},
		"leak": {
			test: leaksAfterTimeout, options: options{only(faults.LostRequest)}, before: pretend, after: checkLeaks,
			fails: true, want: []string{`unexpected goroutines(?s:.*)leaksAfterTimeout`, "lost-request: "},
		},
		"busy-leak": {
			options: options{only(faults.LostResponse), etcdtest.AimedRuns(1)}, before: pretend, after: checkLeaks,
			fails: true, slow: true, readsStacks: true, want: []string{"unexpected goroutines: one is still busy"},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				go spinsOnceClosed(context.Background(), cluster.Client())
				harmless(t, cluster)
			},
		},
		"busy-after-a-crash": {
			options: options{only(faults.ProgramCrash), etcdtest.Only(etcdtest.Fault{Kind: faults.ProgramCrash, At: "write"})},
			before:  pretend, slow: true, readsStacks: true, want: []string{`ok +put k`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				shared := cluster.Client()
				cluster.Process(func(client *clientv3.Client) {
					ctx, cancel := context.WithCancel(context.Background())
					defer cancel() // a crash skips this
					go spinsOnceClosed(ctx, shared)
					_ = put(t, client)
				})
			},
		},
		"no-leak-after-close": {
			test: putWithoutFaults, before: pretend,
			after: func(t *testing.T) {
				defer checkLeaks(t)
				cluster := etcdtest.New(t)
				defer cluster.Close()
				putOnce(t, cluster)
			},
		},

		"own-clients": {
			options: losses, fails: true, want: []string{"c1: put k", "c2: put k", "c3: get k"}, unwanted: "c4",
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				cluster.Process(func(*clientv3.Client) { _ = put(t, cluster.Client()) })
				cluster.Process(func(client *clientv3.Client) {
					_ = put(t, cluster.Client())
					_, _ = client.Get(t.Context(), "k")
				})
				t.Fail()
			},
		},
		"stack-trace": {
			fails: true, want: []string{`Error Trace:\n.*gate_test.go:\d+\n.*Error: wrong`}, unwanted: "child.go",
			test: func(t *testing.T, _ *etcdtest.Cluster) { // as testify does it
				text := "\n\tError Trace:"
				for i := range 3 {
					_, file, line, _ := runtime.Caller(i)
					text += fmt.Sprintf("\n\t            \t%s:%d", file, line)
				}
				t.Error(text + "\n\tError: wrong")
			},
		},
	} {
		s.aims = true
		subjects["gate-"+name] = s
	}
}

// Without -v or a hazard, a report lists twelve steps, which include the fault and the request that it hit.
func TestShortListOfSteps(t *testing.T) {
	child := subjectCommand("hazard-none")
	child.Env = append(child.Env, "TMPDIR="+t.TempDir())
	out, _ := child.CombinedOutput()
	_, list, _ := strings.Cut(string(out), "What happened")
	list, _, isShortened := strings.Cut(list, "To see all the steps")
	if !isShortened || strings.Count(list, "\n") != 1+12 || !strings.Contains(list, "* ") || !strings.Contains(list, "→ error") {
		t.Errorf("the list is not short, or lacks the fault:\n%s", out)
	}
}
