package replica_test

import (
	"bytes"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// These tests cover the settings and inputs that only the server uses, and that simulations therefore never reach.

// single is the only member of a cluster.
type single struct {
	*replica.Replica
	now time.Duration
}

// newSingle returns a member that leads.
func newSingle(t *testing.T, change func(*replica.Config)) *single {
	t.Helper()
	config := replica.DefaultConfig(1, 1)
	config.FirstStart = true
	change(&config)
	r, _, err := replica.Open(config, replica.DiskContents{})
	if err != nil {
		t.Fatal(err)
	}
	s := &single{Replica: r}
	s.do(replica.Wake{})
	s.do(replica.Campaign{})
	return s
}

// do steps the member, completes its syncs, and returns the replies.
func (s *single) do(in replica.Input) (replies []replica.Reply) {
	for {
		e := s.Step(s.now, in)
		replies = append(replies, e.Replies...)
		if !e.Sync {
			return replies
		}
		in = replica.Synced{}
	}
}

func (s *single) grant(id kv.LeaseID) kv.LeaseID {
	replies := s.do(replica.Request{Ticket: 1, Request: kv.LeaseGrantRequest{ID: id, TTL: 10}})
	return replies[0].Response.(kv.LeaseGrantResponse).ID
}

func TestEveryRuleIsRequired(t *testing.T) {
	changes := []func(*replica.Config){
		func(c *replica.Config) { c.Machine.Lease.Rules.Expired = nil },
		func(c *replica.Config) { c.Machine.Watch.Rules.MayReportProgress = nil },
	}

	for i := range reflect.TypeFor[replica.Rules]().NumField() {
		changes = append(changes, func(c *replica.Config) { reflect.ValueOf(&c.Rules).Elem().Field(i).SetZero() })
	}
	for i, change := range changes {
		config := replica.DefaultConfig(1, 1)
		config.FirstStart = true
		change(&config)
		if _, _, err := replica.Open(config, replica.DiskContents{}); err == nil {
			t.Errorf("rule %d may be nil", i)
		}
	}
}

// An ID consists of the member, the incarnation and a counter, and skips those that clients have chosen.
func TestLeaseIDs(t *testing.T) {
	s := newSingle(t, func(*replica.Config) {})
	first := s.grant(0)
	if first != 0x0001_0001_0000_0001 {
		t.Errorf("the first ID is %x", first)
	}
	s.grant(first + 2)
	if got := s.grant(0); got != first+3 {
		t.Errorf("the ID after a taken one is %x", got)
	}
}

func TestLeasesOutliveAFullDisk(t *testing.T) {
	s := newSingle(t, func(*replica.Config) {})
	id := s.grant(0)
	s.do(replica.DiskSpace{Full: true})
	s.now += time.Minute
	if e := s.Step(s.now, replica.Wake{}); len(e.Write) > 0 || e.Wake <= s.now {
		t.Errorf("with a full disk, the effects are %+v", e)
	}
	s.do(replica.DiskSpace{})
	if s.Machine().Leases().Granted(id) {
		t.Error("the lease does not expire once there is room")
	}
}

// With Standalone, a keep-alive overtakes committed entries that are not applied yet. Other reads never do.
func TestStandalone(t *testing.T) {
	for _, atOnce := range []bool{false, true} {
		s := newSingle(t, func(c *replica.Config) {
			c.Standalone = atOnce
			c.Machine.Budget = 1
		})
		id := s.grant(0)
		for range 5 {
			s.Step(0, replica.Request{Ticket: 2, Request: put("x", "1")})
		}

		s.do(replica.Synced{})
		if replies := s.do(replica.Request{Ticket: 3, Request: getX()}); len(replies) > 0 {
			t.Errorf("Standalone %t: a read gets %+v", atOnce, replies)
		}

		replies := s.do(replica.Request{Ticket: 4, Request: kv.LeaseKeepAliveRequest{ID: id}})
		if (len(replies) == 1) != atOnce || len(replies) > 1 {
			t.Errorf("Standalone %t: a keep-alive gets %+v", atOnce, replies)
		}
	}
}

// A standalone member keeps no large applied entry, not even during a snapshot, and writes nothing when that ends.
func TestStandaloneDiscardsEntries(t *testing.T) {
	large := strings.Repeat("v", 20_000)
	s := newSingle(t, func(c *replica.Config) { c.Standalone = true })
	s.do(replica.Request{Ticket: 1, Request: put("x", large)})
	job := s.Step(0, replica.TakeSnapshot{}).Save
	s.Step(0, replica.Synced{})
	s.do(replica.Request{Ticket: 2, Request: put("x", large)})
	if first := s.Node().First(); first != s.Applied()+1 || s.Applied() != job.Last.Index+1 {
		t.Errorf("the log begins at %d, and %d is applied after a snapshot at %v", first, s.Applied(), job.Last)
	}

	if written := s.Step(0, replica.SnapshotSaved{Index: job.Last.Index, Size: 1}).Write; len(written) > 0 {
		t.Errorf("the end of the snapshot writes %d records", len(written))
	}
}

// Raft doesn't count the record that splits the log. Even so, a put is acknowledged by the sync that covers it.
func TestSplitKeepsSyncsApart(t *testing.T) {
	s := newSingle(t, func(c *replica.Config) { c.Standalone = true })
	sync := func(want uint64) {
		t.Helper()
		if replies := s.Step(0, replica.Synced{}).Replies; len(replies) != 1 || replies[0].Ticket != want {
			t.Fatalf("the replies are %+v, want one for ticket %d", replies, want)
		}
	}

	s.Step(0, replica.Request{Ticket: 1, Request: put("x", "")})
	job := s.Step(0, replica.TakeSnapshot{}).Save
	s.Step(0, replica.Request{Ticket: 2, Request: put("x", "")})
	sync(1)
	s.Step(0, replica.Request{Ticket: 3, Request: put("x", "")})
	sync(2)
	sync(3)

	log, err := wal.Recover([][]byte{job.Checkpoint.Encode(1, 1).Data}, wal.StandardRules())
	if err != nil || len(log.Base.Entries) != 1 {
		t.Errorf("the checkpoint is %+v, %v; want it to hold the put that wasn't applied yet", log, err)
	}
}

// Every input also runs the timers that have expired, so a busy driver need not pass Wake in between.
func TestEveryInputRunsTimers(t *testing.T) {
	for _, in := range []replica.Input{
		replica.Request{Ticket: 2, Request: kv.LeaseKeepAliveRequest{ID: 1}},
		replica.Request{Ticket: 2, Request: kv.RangeRequest{Span: kv.Span{Key: "x"}, Serializable: true}},
		replica.Request{Ticket: 2, Request: kv.PutRequest{}},
		replica.DiskSpace{},
		replica.SnapshotAborted{},
		replica.SnapshotUnreadable{},
		replica.TakeSnapshot{},
		replica.WatchCreate{Stream: 1},
		replica.WatchCredit{},
		replica.WatchCancel{},
		replica.WatchTick{},
		replica.WatchProgress{},
		replica.WatchClose{},
	} {
		s := newSingle(t, func(c *replica.Config) { c.Standalone = true })
		s.grant(1)
		const now = 9 * time.Second
		if wake := s.Step(now, in).Wake; wake <= now {
			t.Errorf("after %+v at %v, the next timer is at %v", in, now, wake)
		}
	}
}

func TestAbortedSnapshotIsRepeated(t *testing.T) {
	s := newSingle(t, func(c *replica.Config) { c.SnapshotEvery = 1 })
	if s.Step(0, replica.Wake{}).Save != nil {
		t.Error("a second snapshot starts while the first is being saved")
	}
	if s.Step(0, replica.SnapshotAborted{}).Save == nil {
		t.Error("no snapshot follows the aborted one")
	}
}

func TestWatchTickAndCancel(t *testing.T) {
	s := newSingle(t, func(*replica.Config) {})
	responses := func(in replica.Input) (list []watch.Response) {
		for _, x := range s.Step(0, in).WatchResponses {
			list = append(list, x.Response)
		}
		return list
	}

	responses(replica.WatchCreate{Stream: 1, Create: watch.CreateRequest{Span: kv.Span{Key: "x"}, ProgressNotify: true}})
	created := responses(replica.WatchCredit{Stream: 1, N: 10})
	if len(created) != 1 || s.WatchCongested(1) || s.WatchCongested(2) {
		t.Fatalf("the creation gets %+v, or a stream is congested", created)
	}

	for _, in := range []replica.Input{replica.WatchTick{Stream: 2}, replica.WatchCancel{Stream: 2}} {
		if got := responses(in); got != nil {
			t.Errorf("%T of an unknown stream gets %+v", in, got)
		}
	}
	if got := responses(replica.WatchTick{Stream: 1}); len(got) != 1 || got[0].Canceled {
		t.Errorf("a tick gets %+v", got)
	}
	if got := responses(replica.WatchCancel{Stream: 1, ID: created[0].ID}); len(got) != 1 || !got[0].Canceled {
		t.Errorf("the cancellation gets %+v", got)
	}
}

// A snapshot with the wrong size or checksum is refused, even if its content can be decoded.
func TestSnapshotMustMatchItsName(t *testing.T) {
	s := newSingle(t, func(*replica.Config) {})
	var state, file bytes.Buffer
	if err := s.Machine().Save(&state); err != nil {
		t.Fatal(err)
	}

	backup := replica.Backup{Last: raft.Position{Term: 1, Index: 5}, Members: raft.Configuration{Voters: []raft.ID{1}}}
	config := replica.DefaultConfig(1, 1)
	if _, _, err := backup.Restore(config.Machine, bytes.NewReader(state.Bytes()[:3]), &file); err == nil {
		t.Error("a truncated backup is restored")
	}

	name, _, err := backup.Restore(config.Machine, &state, &file)
	if err != nil {
		t.Fatal(err)
	}

	for _, x := range []struct{ size, checksum uint64 }{{0, 0}, {1, 0}, {0, 1}} {
		changed := name
		intact := x.size+x.checksum == 0
		changed.Size, changed.Checksum = name.Size+x.size, name.Checksum+x.checksum
		var log wal.Writer
		disk := diskWith(log.Append(raft.Base{Term: 1, Snapshot: changed}).Data)
		disk.Snapshot = func(raft.Snapshot) (io.Reader, error) { return bytes.NewReader(file.Bytes()), nil }
		_, report, err := replica.Open(config, disk)
		if err != nil || errors.Is(report.SnapshotErr, replica.ErrChecksum) == intact ||
			replica.IsSnapshotIntact(&changed, file.Bytes()) != intact {
			t.Errorf("with the differences %+v: %v, %v", x, err, report.SnapshotErr)
		}
	}
}

// A snapshot that can't be read may well be intact, so the error must not say that it is damaged.
func TestUnreadableSnapshot(t *testing.T) {
	cause := errors.New("input/output error")
	_, err := replica.LoadSnapshot(replica.DefaultConfig(1, 1).Machine, raft.Snapshot{Size: 1}, iotest.ErrReader(cause))
	if !errors.Is(err, cause) {
		t.Errorf("got %v, want %v", err, cause)
	}
}

// recorder is a monitor and a core that counts its calls, and reports a violation in each step of Raft.
type recorder struct {
	*raft.Node
	raftSteps int
	inputs    []replica.Input
}

func (x *recorder) Step(now time.Duration, in raft.Input) *raft.Output {
	x.raftSteps++
	out := x.Node.Step(now, in)
	out.Violation = &raft.Violation{Detail: "recorded"}
	return out
}

func (x *recorder) Stepped(_ *replica.Replica, _ time.Duration, in replica.Input, _ *replica.Effects) {
	x.inputs = append(x.inputs, in)
}

func TestMonitorSeesSteps(t *testing.T) {
	x := &recorder{}
	s := newSingle(t, func(c *replica.Config) {
		c.Raft.CheckInvariants = true
		c.Monitor = func(_ replica.Config, n *raft.Node) replica.Monitor { x.Node = n; return x }
	})

	x.inputs = nil
	x.raftSteps = 0
	request := replica.Request{Ticket: 1, Request: getX()}
	if v := s.Step(0, request).Violation; v == nil || v.Error() != "recorded" {
		t.Errorf("the violation is %v", v)
	}

	s.Clone().Step(0, request)
	if x.raftSteps != 1 || !reflect.DeepEqual(x.inputs, []replica.Input{request}) {
		t.Errorf("the monitor has seen %d steps of Raft and the inputs %v", x.raftSteps, x.inputs)
	}
}

func TestCustomCore(t *testing.T) {
	x := &recorder{}
	s := newSingle(t, func(c *replica.Config) {
		c.Core = func(c raft.Config, b raft.Base, tail []raft.Record, i raft.Incarnation) (_ replica.Core, err error) {
			x.Node, err = raft.Restore(c, b, tail, i)
			return x, err
		}
	})
	if s.grant(7) != 7 || x.raftSteps == 0 || s.Clone() != nil {
		t.Errorf("the core has taken %d steps, the grant has failed, or there is a clone", x.raftSteps)
	}
}

// A clone from before the first step writes the records of the start too.
func TestCloneBeforeFirstStep(t *testing.T) {
	config := replica.DefaultConfig(1, 1)
	config.FirstStart = true
	r, _, err := replica.Open(config, replica.DiskContents{})
	if err != nil {
		t.Fatal(err)
	}
	got := r.Clone().Step(0, replica.Wake{}).Write
	want := r.Step(0, replica.Wake{}).Write
	if len(want) == 0 || !reflect.DeepEqual(got, want) {
		t.Errorf("the clone writes %v, the original %v", got, want)
	}
}
