package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
)

// These subjects check that a failed run fails the test unless it is accepted, and how the report begins.

func saveName(t *testing.T, client *clientv3.Client) error { return put(t, client) }

func saveAddress(t *testing.T, client *clientv3.Client) error { return put(t, client) }

// savesBoth calls onError, each time on the same line, if one of its two sites fails.
func savesBoth(onError func(t *testing.T, what string)) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for i := range 15 {
			if saveName(t, client) != nil {
				onError(t, fmt.Sprint("name ", i))
			}
			if saveAddress(t, client) != nil {
				onError(t, fmt.Sprint("address ", i))
			}
			time.Sleep(time.Second)
		}
	}
}

func reportUnsaved(t *testing.T, what string) { t.Errorf("the %s was not saved", what) }

// reportManyUnsaved fails with more messages than a run keeps. They differ in letters, and not just in numbers.
func reportManyUnsaved(t *testing.T, _ string) {
	for i := range 120 {
		reportUnsaved(t, fmt.Sprintf("user %c%c", 'g'+i/15, 'g'+i%15))
	}
}

// sleepsUnderMutex stops virtual time, unless the test is rebuilt.
func sleepsUnderMutex() {
	var mu sync.Mutex
	var all sync.WaitGroup
	for range 2 {
		all.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			time.Sleep(time.Second)
		})
	}
	all.Wait()
}

// failsBehindDeadHolder fails when its process restarts, and then needs a mutex that the crashed process holds.
func failsBehindDeadHolder(t *testing.T, cluster *etcdtest.Cluster) {
	var mu sync.Mutex
	var incarnations atomic.Int64
	cluster.Process(func(client *clientv3.Client) {
		if incarnations.Add(1) > 1 {
			reportUnsaved(t, "name")
		}
		mu.Lock()
		defer mu.Unlock()
		_ = saveName(t, client)
	})
}

func openSession(cluster *etcdtest.Cluster, ttl int) *concurrency.Session {
	client := cluster.Client()
	return retry(func() (*concurrency.Session, error) {
		return concurrency.NewSession(client, concurrency.WithTTL(ttl))
	})
}

// checksTwice fails two checks after an error.
func checksTwice(t *testing.T, cluster *etcdtest.Cluster) {
	err := saveName(t, cluster.Client())
	for _, text := range []string{"the name was not saved", "the disk is on fire"} {
		cluster.Eventually(0, func(context.Context) error {
			if err != nil {
				return errors.New(text)
			}
			return nil
		})
		set(t, cluster.ReliableClient(), "checked", "")
	}
}

// recovers reports a response that broke its connection, and only then runs its recovery code.
func recovers(hasBug bool) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		if err := saveName(t, client); err != nil && !errors.Is(err, rpctypes.ErrTimeout) {
			defer reportUnsaved(t, "name")
			if saveAddress(t, client) != nil && hasBug {
				t.Error("the recovery failed")
			}
		}
	}
}

// outerTest is the test that calls Run.
var outerTest *testing.T

func init() {
	type options = []etcdtest.Option
	losses := only(faults.LostResponse)
	lossesAndPauses := only(faults.LostResponse, faults.ProgramPause, faults.LeaseOutage) // a pause does no harm
	lossesOfBoth := only(faults.LostResponse, faults.LostRequest)
	expiry := etcdtest.Fault{Kind: faults.LeaseOutage}
	anyLoss := etcdtest.Fault{Kind: faults.LostResponse}
	lossIn := func(function string) etcdtest.Fault {
		return etcdtest.Fault{Kind: faults.LostResponse, At: "write", In: function}
	}
	acceptName := etcdtest.Accept("see #1", "the * was not saved", lossIn("saveName"))
	acceptBoth := etcdtest.Accept("see #2", "the * was not saved", lossIn("saveName"), lossIn("saveAddress"))
	unsaved := savesBoth(reportUnsaved)

	for name, s := range map[string]subject{
		"nothing": {
			test: unsaved, options: options{losses}, fails: true,
			want: []string{
				`other messages:\n.*the address 0 was not saved\n.*only=lost-response:write:saveAddress`,
				`"the name \* was not saved",\n.*LostResponse, At: "write", In: "saveName"}\),\n`,
				`"the address \* was not saved",\n.*LostResponse, At: "write", In: "saveAddress"}\),\n`,
			},
		},
		"nothing-after-a-crash": {
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				var starts atomic.Int64
				cluster.Process(func(client *clientv3.Client) {
					starts.Add(1)
					_ = saveName(t, client)
				})
				if starts.Load() > 1 {
					t.Error("it has started twice")
				}
			},
			options: options{only(faults.ProgramCrash)}, fails: true,
			want: []string{`started twice",\n.*faults.ProgramCrash}\),\n`},
		},
		"nothing-in-random-runs": {
			test: unsaved, options: options{only(faults.QuorumLoss)}, fails: true, slow: true,
			want: []string{`was not saved",\n.*faults.QuorumLoss}\),\n`},
		},
		"both-sites": {
			test: unsaved, options: options{lossesAndPauses, acceptBoth},
			want: []string{`known +ok +put k .*\n +known +ok +put k`, `accepted .* in 4 aimed runs and \d random runs?: see #2`},
		},
		"other-site": {
			test: unsaved, options: options{losses, acceptName}, fails: true, want: []string{"fails:\n.*the address 0 was not"},
		},
		"other-kind": {
			test: unsaved, options: options{only(faults.LostResponse, faults.LateWrite), acceptBoth}, fails: true,
			want: []string{"The faults:\n +late-write"},
		},
		"other-kind-in-a-random-run": {
			test: unsaved, options: options{only(faults.QuorumLoss, faults.ProgramPause, faults.LeaseOutage), acceptBoth},
			fails: true, want: []string{`remove the Accept option "see #2".*\n.*might hide another bug.\n.*-castaway.seed=`},
		},
		"later-check": {
			test: checksTwice, options: options{losses, acceptBoth}, fails: true,
			want: []string{"fails:\n.*the disk is on fire\n.*accepted failure: .*not saved", "reliable: put checked"},
		},
		"later-check-repeated": {
			test: checksTwice, options: options{acceptBoth}, flags: []string{"-castaway.only=lost-response:write"},
			fails: true, want: []string{"fails:\n.*the disk is on fire"},
		},
		"no-later-check": {test: checksTwice, options: options{losses}, fails: true, unwanted: "on fire"},
		"recovery": {
			test: recovers(true), options: options{lossesOfBoth, acceptName}, fails: true,
			want: []string{"fails:\n.*the recovery failed", `"the recovery failed",\n.*\n.*LostRequest`},
		},
		"recovery-repeated": {
			test: recovers(true), options: options{acceptName}, fails: true, want: []string{"fails:\n.*the recovery failed"},
			flags: []string{"-castaway.only=lost-response:write:saveName,lost-request:write:saveAddress"},
		},
		"recovery-that-works": {
			test: recovers(false), options: options{lossesOfBoth, acceptName}, want: []string{`known +.*put k`},
		},
		// The first fault passes by itself, so Accept doesn't cover what the second one causes.
		"first-of-two-faults": {
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				if client := cluster.Client(); saveName(t, client) != nil && saveAddress(t, client) != nil {
					reportUnsaved(t, "address")
				}
			},
			options: options{losses, acceptName}, fails: true, want: []string{"the address was not saved"},
		},
		"other-message": {
			test: unsaved, options: options{losses, etcdtest.Accept("see #1", "the name", anyLoss)}, fails: true,
			want: []string{"fails:\n.*the address 0 was not"},
		},
		"second-message": {
			test: savesBoth(func(t *testing.T, what string) {
				reportUnsaved(t, what)
				t.Error("the disk is on fire")
			}),
			options: options{losses, acceptBoth}, fails: true, want: []string{"fails:\n.*the disk is on fire\n.*not saved"},
		},
		"many-messages": {
			test: savesBoth(reportManyUnsaved), options: options{lossesAndPauses, acceptBoth},
			want: []string{"accepted"},
		},
		"new-among-many-messages": {
			test: savesBoth(func(t *testing.T, what string) {
				reportManyUnsaved(t, what)
				t.Error("the disk is on fire")
			}),
			options: options{losses, acceptBoth}, fails: true, want: []string{"fails:\n.*the disk is on fire"},
		},
		"panic-after-message": {
			test: savesBoth(func(t *testing.T, what string) {
				reportUnsaved(t, what)
				panic("the disk is on fire")
			}),
			options: options{losses, acceptBoth}, fails: true, want: []string{"panic: the disk is on fire"},
		},
		"panic-during-panic": {
			test: savesBoth(func(_ *testing.T, what string) {
				defer func() { panic("the disk is on fire") }()
				panic("no " + what)
			}),
			options: options{lossesAndPauses, etcdtest.Accept("see #1", "panic: no", anyLoss)}, fails: true,
			want: []string{`Accept\(.*, "panic: the disk is on fire"`},
		},
		"hang-after-message": {
			test: savesBoth(func(t *testing.T, what string) {
				reportUnsaved(t, what)
				time.Sleep(100 * time.Hour)
			}),
			options: options{losses, acceptBoth, etcdtest.Timeout(time.Hour)}, fails: true, slow: true,
			want: []string{"the test did not end"},
		},
		"mutex-after-message": {
			test: savesBoth(func(t *testing.T, what string) {
				reportUnsaved(t, what)
				sleepsUnderMutex()
			}),
			options: options{lossesAndPauses, acceptBoth}, rebuilds: true,
			want: []string{"accepted"},
		},
		"nothing-before-a-rebuild": {
			test: savesBoth(func(t *testing.T, what string) {
				if what == "name 0" {
					reportUnsaved(t, what)
				} else {
					sleepsUnderMutex()
				}
			}),
			options: options{losses}, rebuilds: true, fails: true, want: []string{"the name 0 was not saved"},
		},
		"dead-holder-after-message": {
			test: failsBehindDeadHolder, slow: true, readsStacks: true, want: []string{"accepted"},
			options: options{
				etcdtest.Only(etcdtest.Fault{Kind: faults.ProgramCrash, At: "write"}),
				etcdtest.Accept("see #1", "not saved"),
			},
		},
		"violation-before-panic": {
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				savesBoth(func(*testing.T, string) {
					cluster.Lock("file").Touch(2)
					cluster.Lock("file").Touch(1)
					panic("no name")
				})(t, cluster)
			},
			options: options{losses, etcdtest.Accept("see #1", "panic: no", anyLoss)}, fails: true, want: []string{"the lock was lost"},
		},
		"log-after-fatal": {
			test: savesBoth(func(t *testing.T, what string) {
				defer t.Log("shutting down")
				t.Fatalf("the %s was not saved", what)
			}),
			options: options{lossesAndPauses, acceptBoth}, want: []string{"accepted"},
		},
		"lost-session": {
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				session := openSession(cluster, 15)
				putForAMinute(t, cluster, func() {})
				cluster.WaitForFaults()
				if session.Ctx().Err() != nil {
					t.Error("the session is lost")
				}
			},
			options: options{etcdtest.Seeds(10), etcdtest.Accept("see #1", "session is lost", expiry)},
			want:    []string{"accepted .* random runs"}, unwanted: "Accept option allows", slow: true,
		},
		"two-lines": {
			test: savesBoth(func(t *testing.T, what string) {
				reportUnsaved(t, what)
				t.Error("the backup was not saved")
			}),
			options: options{lossesAndPauses, acceptBoth}, want: []string{"accepted"},
		},
		"regression-test": {
			test: unsaved, options: options{etcdtest.Only(lossIn("saveName")), acceptName}, want: []string{"accepted"},
		},
		"panic": {
			test:    savesBoth(func(_ *testing.T, what string) { panic("no " + what) }),
			options: options{lossesAndPauses, etcdtest.Accept("see #1", "panic: no", anyLoss)}, want: []string{"accepted"},
		},
		"every-run": {
			test:    savesBoth(func(_ *testing.T, what string) { panic("no " + what) }),
			options: options{losses, etcdtest.Accept("see #1", "panic: no")}, fails: true, want: []string{"nothing was tested"},
		},
		"any-fault": {
			test: unsaved, options: options{lossesAndPauses, etcdtest.Accept("see #1", "not saved")},
			want: []string{"accepted .* in 4 aimed runs"},
		},
		"stale": {
			test: savesBoth(func(*testing.T, string) {}), options: options{losses, acceptName},
			fails: true, want: []string{`remove the Accept option "see #1", because .* "the \* was not saved"`},
		},
		"stale-cause": {
			test: unsaved, options: options{lossesAndPauses, etcdtest.Accept("see #1", "not saved", anyLoss, expiry)},
			want: []string{"accepted"}, unwanted: "warning",
		},
		"repeated": {
			test: unsaved, options: options{acceptBoth}, flags: []string{"-castaway.only=lost-response:write:saveName"},
			fails: true, want: []string{"the name 0 was not saved"},
		},
		"without-faults": {
			test:    func(t *testing.T, cluster *etcdtest.Cluster) { putOnce(t, cluster); t.Error("it never works") },
			options: options{etcdtest.Accept("see #1", "never works")}, fails: true, unwanted: "To accept",
		},
		"without-reason": {
			test: putOnce, options: options{etcdtest.Accept("", "not saved")}, fails: true, want: []string{"needs a reason"},
		},
		"everything": {
			test: putOnce, options: options{etcdtest.Accept("see #1", "*")}, fails: true, want: []string{"needs a reason and part"},
		},
	} {
		s.aims = true
		subjects["accept-"+name] = s
	}

	for name, s := range map[string]subject{
		"log-follows": {
			fails: true, want: []string{`(?s)fails:\n[^\n]*the name 0 was not saved\n.*What happened.*program's log.*t.Log 9`},
			unwanted: "after the failure",
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				for i := range 10 {
					log.Print("log.Print ", i)
					t.Log("t.Log", i)
				}
				unsaved(t, cluster)
				if t.Failed() {
					putOnce(t, cluster)
					log.Print("after the failure")
				}
			},
		},
		"log-of-a-pass": {unwanted: "starting", test: func(t *testing.T, cluster *etcdtest.Cluster) {
			log.Print("starting")
			t.Log("starting")
			putForAMinute(t, cluster, func() {})
		}},
		"log-and-fail": {
			test:  savesBoth(func(t *testing.T, _ string) { t.Log("it is wrong"); t.FailNow() }),
			fails: true, want: []string{"fails:\n.*FailNow, and had last logged\n.*it is wrong", `Accept\(.*, "it is wrong"`},
		},
		"closed-channel": {
			fails: true, readsStacks: true, want: []string{"fails:\n +panic: close of closed channel"}, unwanted: "on purpose",
			test: savesBoth(func(*testing.T, string) {
				done := make(chan bool)
				for range 2 {
					close(done)
				}
			}),
		},
		"of-the-outer-test": {
			before: func(t *testing.T) { outerTest = t }, fails: true, want: []string{"fails:\n.*the name 0 was not saved"},
			test: savesBoth(func(_ *testing.T, what string) { reportUnsaved(outerTest, what) }),
		},
		"after-the-end": {
			fails: true, want: []string{"fails:\n.*the name 0 was not saved"},
			test: savesBoth(func(t *testing.T, what string) {
				context.AfterFunc(t.Context(), func() { reportUnsaved(outerTest, what) })
			}),
			before: func(t *testing.T) { outerTest = t },
		},
		"around-run": {
			fails: true, want: []string{"fails:\n.*an alert was raised", "lost-response: "},
			test: savesBoth(func(*testing.T, string) { seedsSeen.Add(1) }),
			after: func(t *testing.T) {
				if seedsSeen.Load() > 0 {
					t.Error("an alert was raised")
				}
			},
		},
		"before-a-stall": {
			fails: true, want: []string{"fails:\n.*the name 0 was not saved"},
			test: savesBoth(func(t *testing.T, what string) {
				reportUnsaved(t, what)
				sleepsUnderMutex()
			}),
		},
	} {
		s.aims = true
		s.options = options{losses}
		subjects["failure-"+name] = s
	}

	// The rerun that explains the storm is the second run of the seed.
	subjects["failure-in-a-rerun"] = subject{
		options: options{etcdtest.Seeds(1), only(faults.Compaction)}, fails: true, want: []string{"it fails the second time"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			readAfterEachEvent(t, cluster)
			if os.Mkdir(os.TempDir()+"/ran", 0o700) != nil {
				t.Error("it fails the second time")
			}
		},
	}
}
