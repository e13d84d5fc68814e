package core

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/simdisk"
)

// closeStore returns a function that makes a copy of the store's disk.
func (h *host) closeStore() (copyDisk func() *simdisk.Disk) {
	h.Close()
	h.drain()
	h.settle()
	return func() *simdisk.Disk { return h.disk.Crash(func(n int) int { return n - 1 }) }
}

func planRepair(t *testing.T, h *host, disk *simdisk.Disk) *RepairPlan {
	t.Helper()
	dir, _ := files.OpenOffline(h.config.Dir, offlineDisk{disk, h}, nil)
	plan, err := PlanRepair(dir, h.config.Random)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

// planWithout closes the store, damages the log's records with the given numbers, and plans a repair.
func planWithout(t *testing.T, h *host, records ...uint64) *RepairPlan {
	t.Helper()
	disk := h.closeStore()()
	path := listFiles(disk, "/data/log")[0]
	data, _ := disk.ReadFile(path, nil)
	for _, number := range records {
		upToRecord := slices.Concat(bytes.SplitAfter(data, []byte("cast"))[:number]...)
		overwrite(disk, path, len(upToRecord), []byte("damage"))
	}
	return planRepair(t, h, disk)
}

// The keys arrive all at once, so that the commits are as large as they can be. Every other one has a ttl.
func TestSalvageAfterAZeroedPage(t *testing.T) {
	const numKeys, minKept = 10_000, 9800
	valueOf := func(key string) string { return strings.Repeat(key, 200) }

	for _, folder := range []string{"log", "snapshot"} {
		h := open(t, Config{})
		for i := range numKeys {
			key := fmt.Sprintf("%05d", i)
			put := kv.PutRequest{Key: key, Value: valueOf(key), Lease: kv.LeaseID(i * (i % 2))}
			request := kv.TimedRequest{Request: put}
			if put.Lease != 0 {
				request.Leases = []kv.LeaseGrantRequest{{ID: put.Lease, TTL: kv.MaxTTL}}
			}
			h.submit(request, func(kv.Response, error) {})
		}
		h.settle()
		if folder == "snapshot" {
			h.call(h.Defragment, func(kv.Response, error) {})
			h.settle()
		}
		copyDisk := h.closeStore()

		type page struct {
			path   string
			offset int
		}
		var pages []page
		disk := copyDisk()
		for _, path := range listFiles(disk, "/data/"+folder) {
			info, _ := disk.Stat(path)
			for offset := 0; offset < int(info.Size); offset += pageSize {
				pages = append(pages, page{path, offset})
			}
		}

		// The first page has the leases and users, the 17th ends one block and begins the next, and the last is in the trailer.
		random := rand.New(rand.NewPCG(1, 2))
		chosen := []page{pages[0], pages[16], pages[len(pages)-1]}
		for range depth.Count(2, 200) {
			chosen = append(chosen, pages[random.IntN(len(pages))])
		}

		fewest := int64(numKeys)
		for _, p := range chosen {
			disk := copyDisk()
			info, _ := disk.Stat(p.path)
			overwrite(disk, p.path, p.offset, make([]byte, min(pageSize, int(info.Size)-p.offset)))

			plan := planRepair(t, h, disk)
			if plan == nil { // only the trailer was hit
				continue
			}
			for pair := range plan.salvaged.Store().All() {
				if pair.Value != valueOf(pair.Key) {
					t.Fatalf("%+v: %s has a damaged value", p, pair.Key)
				}
			}
			fewest = min(fewest, plan.salvaged.Store().Len())
		}
		t.Logf("after damage to the %s, at least %d keys are kept", folder, fewest)
		if fewest < minKept {
			t.Errorf("want %d", minKept)
		}
	}
}

// In each case, the first request is lost, and it's the reason why the second one has failed, or has gone another way.
func TestSalvageSkipsWhatDependsOnTheGap(t *testing.T) {
	put := func(key, value string) kv.Request { return kv.PutRequest{Key: key, Value: value} }
	txn := func(ops ...kv.Request) kv.Request { return kv.TxnRequest{Success: ops} }
	swap := kv.TxnRequest{
		Compare: []kv.Compare{{Key: "old", Target: kv.TargetValue, Value: "1"}},
		Success: []kv.Request{put("k", "wrong")},
		Failure: []kv.Request{kv.DeleteRangeRequest{Key: "x", End: "y"}},
	}
	addAnn := func(hash string) kv.Request { return kv.AuthRequest{Action: kv.UserAdd, User: "ann", Hash: hash} }

	for name, c := range map[string]struct {
		lost, later kv.Request
		skipped     string
	}{
		"a comparison":     {put("old", "2"), swap, "[k --prefix x] []"},
		"a nested one":     {put("old", "2"), txn(swap), "[k --prefix x] []"},
		"a lease":          {kv.LeaseRevokeRequest{ID: 1}, kv.PutRequest{Key: "k", Value: "wrong", Lease: 1}, "[k] []"},
		"a copied value":   {kv.Delete("old"), kv.PutRequest{Key: "old", IgnoreValue: true}, "[old] []"},
		"a copied lease":   {kv.Delete("old"), kv.PutRequest{Key: "old", Value: "wrong", IgnoreLease: true}, "[old] []"},
		"a past revision":  {kv.CompactRequest{Revision: 2}, txn(kv.RangeRequest{Key: "k", Revision: 1}, put("k", "wrong")), "[k] []"},
		"an alarm":         {kv.AlarmRequest{Action: kv.RaiseAlarm, Alarm: kv.NoSpace}, put("k", "wrong"), "[] []"},
		"authentication":   {kv.AuthRequest{Action: kv.AuthEnable}, put("k", "wrong"), "[] []"},
		"an existing user": {addAnn("right"), addAnn("wrong"), "[] []"},
		"a missing user":   {addAnn("right"), kv.AuthRequest{Action: kv.UserDelete, User: "ann"}, "[] [user delete ann]"},
	} {
		t.Run(name, func(t *testing.T) {
			h := open(t, Config{EtcdSchedule: true})
			h.do(kv.LeaseGrantRequest{ID: 1, TTL: 100})
			h.do(txn(put("old", "1"), put("gone", "1")))
			h.do(kv.AuthRequest{Action: kv.UserAdd, User: auth.Root})
			h.do(kv.AuthRequest{Action: kv.UserGrantRole, User: auth.Root, Role: auth.Root})

			// The second request arrives while the first is being written.
			recordsBefore := h.log.synced.Record
			h.submit(c.lost, func(kv.Response, error) {})
			h.step(LogLane)
			h.submit(c.later, func(kv.Response, error) {})
			h.settle()
			h.call(func(id uint64) { h.Submit(id, FullAccess, kv.Delete("gone")) }, func(kv.Response, error) {})
			h.settle()

			plan := planWithout(t, h, recordsBefore+1)
			if got := fmt.Sprint(plan.SkippedKeys, plan.SkippedAuth); got != c.skipped {
				t.Errorf("the skipped writes are %s, want %s", got, c.skipped)
			}
			hashes := lists.Map(new(plan.salvaged.Auth()).Users(), func(u *auth.User) string { return u.Hash })
			pairs := slices.Collect(plan.salvaged.Store().All())
			isRight := len(pairs) == 1 && pairs[0].Value == "1" && pairs[0].Key == "old" && pairs[0].Version == 1
			if plan.Salvage == nil || !isRight || slices.Contains(hashes, "wrong") {
				t.Errorf("the salvage has the keys %v and the hashes %q", pairs, hashes)
			}
		})
	}
}

// The store has the user ann, who may write the keys that begin with "a". All callers have JWTs.
func TestSalvageWithUsers(t *testing.T) {
	type step struct {
		user    string
		request kv.Request
		// isLost damages its record. isRacing starts the next step before this one is applied.
		isLost, isRacing bool
	}
	root := func(request kv.Request) step { return step{user: auth.Root, request: request} }
	lost := func(request kv.Request) step { return step{user: auth.Root, request: request, isLost: true} }
	add := func(user string) kv.Request { return kv.AuthRequest{Action: kv.UserAdd, User: user} }
	grant := func(user, role string) kv.Request {
		return kv.AuthRequest{Action: kv.UserGrantRole, User: user, Role: role}
	}
	deleteAnn := kv.AuthRequest{Action: kv.UserDelete, User: "ann"}
	put, leasedPut := kv.PutRequest{Key: "a"}, kv.PutRequest{Key: "a", Lease: 7}
	grantLease := root(kv.LeaseGrantRequest{ID: 7, TTL: 100})
	leaseSecret := kv.TxnRequest{Compare: []kv.Compare{{Key: "s"}}, Success: []kv.Request{kv.PutRequest{Key: "s", Lease: 7}}}

	for name, c := range map[string]struct {
		steps []step
		want  string
	}{
		"a lost put":    {[]step{lost(put), root(grant("ann", auth.Root))}, "0 keys, ann has [r root]"},
		"a lost change": {[]step{lost(add("bob")), root(put), root(deleteAnn)}, "1 keys, no ann"},
		"a successor": {
			[]step{lost(deleteAnn), lost(add("ann")), root(grant("ann", auth.Root))}, "0 keys, ann has [r]",
		},
		"a skipped revocation": {
			[]step{lost(add("bob")), grantLease, {user: "bob", request: kv.LeaseRevokeRequest{ID: 7}}, root(leasedPut)},
			"0 keys, ann has [r]",
		},
		"a lease with a forbidden key": {
			[]step{lost(put), grantLease, {auth.Root, leaseSecret, false, true}, {user: "ann", request: leasedPut}},
			"0 keys, ann has [r]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := open(t, Config{EtcdSchedule: true})
			for _, request := range []kv.Request{
				add(auth.Root), grant(auth.Root, auth.Root), add("ann"),
				kv.AuthRequest{Action: kv.RoleAdd, Role: "r"},
				kv.AuthRequest{
					Action: kv.RoleGrantPermission, Role: "r",
					Permission: kv.Permission{Access: kv.WriteAccess, Span: kv.Prefix("a")},
				},
				grant("ann", "r"),
				kv.AuthRequest{Action: kv.AuthEnable},
			} {
				h.do(request)
			}

			var lostRecords []uint64
			for _, s := range c.steps {
				caller := auth.Caller{Credential: auth.JWT, User: s.user, Revision: new(h.machine.Auth()).Revision()}
				h.call(func(id uint64) { h.Submit(id, caller, s.request) }, func(kv.Response, error) {})
				if !s.isRacing {
					h.settle()
				}
				if s.isLost {
					lostRecords = append(lostRecords, h.log.synced.Record)
				}
			}

			state, access := planWithout(t, h, lostRecords...).salvaged, "no ann"
			if ann := new(state.Auth()).User("ann"); ann != nil {
				access = fmt.Sprint("ann has ", ann.Roles)
			}
			if got := fmt.Sprint(state.Store().Len(), " keys, ", access); got != c.want {
				t.Errorf("the salvage has %s, want %s", got, c.want)
			}

			// The logs of earlier releases also have requests that were denied.
			s := salvage{state: state, skippedKeys: map[kv.Span]bool{}}
			s.applyRequest(replica.Request{Ticket: 1, Caller: FullAccess, Request: add("eve")})
			s.applyRequest(replica.Request{Ticket: 1, Caller: auth.Caller{Credential: auth.Certificate, User: "ann"}, Request: put})
			if len(s.skippedAuth) != 1 || len(s.skippedKeys) != 1 {
				t.Errorf("of two unchecked requests, it skips %v and %v", s.skippedAuth, s.skippedKeys)
			}
		})
	}
}

func TestSalvageKeepsAKeyThatTookOverAnImplicitLease(t *testing.T) {
	state := machine.New(offlineConfig())
	_, _ = state.Leases().GrantWith(0, 7, lease.Terms{TTL: 100, RenewedAt: 1, IsImplicit: true})

	s := salvage{state: state, certainLeases: map[kv.LeaseID]bool{}, skippedKeys: map[kv.Span]bool{}}
	s.applySnapshot([]kv.Request{kv.PutRequest{Key: "a", Lease: 7}, kv.Delete("a"), kv.PutRequest{Key: "b", Lease: 7}})
	if state.Store().Len() != 1 || !state.Leases().Terms(7).IsImplicit {
		t.Errorf("it skips %v, and the lease is %+v", s.skippedKeys, state.Leases().Terms(7))
	}
}

// The clock says nothing about such a store, and the snapshot has the only record of its revision.
func TestSalvageOfAStoreAheadOfTheClock(t *testing.T) {
	const revision = 1 << 51
	h := open(t, Config{})
	for i := range 100 {
		h.do(kv.PutRequest{Key: fmt.Sprint(i), Value: strings.Repeat("v", 1000)})
	}
	state := h.load(h.export())
	_ = state.Store().BumpRevision(revision)

	h = open(t, Config{})
	h.call(func(id uint64) { h.Import(id, state, CopyExactly) }, func(kv.Response, error) {})
	h.settle()
	disk := h.closeStore()()
	overwrite(disk, listFiles(disk, "/data/snapshot")[0], 0, make([]byte, pageSize))
	if plan := planRepair(t, h, disk); plan.NewRevision <= revision || plan.Salvage == nil {
		t.Errorf("the store continues at revision %d with %+v", plan.NewRevision, plan.Salvage)
	}
}
