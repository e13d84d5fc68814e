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

			disk := h.closeStore()()
			path := listFiles(disk, "/data/log")[0]
			data, _ := disk.ReadFile(path, nil)
			upToLostRecord := slices.Concat(bytes.SplitAfter(data, []byte("cast"))[:recordsBefore+1]...)
			overwrite(disk, path, len(upToLostRecord), []byte("damage"))

			plan := planRepair(t, h, disk)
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

func TestSalvageGivesNoDoubtfulAccess(t *testing.T) {
	add := func(hash string) kv.Request { return kv.AuthRequest{Action: kv.UserAdd, User: "ann", Hash: hash} }
	grant := kv.AuthRequest{Action: kv.UserGrantRole, User: "ann", Role: auth.Root}
	apply := func(ticket uint64, requests ...kv.Request) *auth.User {
		s := salvage{state: machine.New(offlineConfig())}
		for _, request := range requests {
			s.applyRequest(replica.Request{Ticket: ticket, Caller: FullAccess, Request: request})
		}
		return new(s.state.Auth()).User("ann")
	}

	if ann := apply(checkedTicket, add("only"), grant); len(ann.Roles) != 1 {
		t.Errorf("a new user is %+v", ann)
	}
	if ann := apply(checkedTicket, add("before a lost deletion"), add("successor"), grant); len(ann.Roles) > 0 {
		t.Errorf("a deleted user is %+v", ann)
	}
	if ann := apply(1, add("might have been refused")); ann != nil {
		t.Errorf("an unchecked user is %+v", ann)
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
