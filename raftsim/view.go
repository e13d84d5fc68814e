package raftsim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/disk"
	"github.com/castaway-kv/castaway/raftsim/internal/safety"
	"github.com/castaway-kv/castaway/raftsim/internal/storage"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// MemberView describes the current state of a member.
type MemberView struct {
	raft.State
	Up bool
	// Paused means that the member's process is suspended, Dead that it can never start again, and Removed that it is
	// not in the committed configuration.
	Paused, Dead, Removed bool
	// DeadReason is the error that prevents a dead member from starting.
	DeadReason error
	// Clock is the reading of the member's clock, and ClockRate its drift in parts per million.
	Clock     unit.Time
	ClockRate int64
	// ClockJumps is the sum of the clock's jumps since it was last repaired.
	ClockJumps unit.Time
	// Isolated reports whether partitions separate the member from every majority.
	Isolated bool
	Applied  raft.Index
	// Revision is the current revision of the member's store, or 0 while the member is down.
	Revision kv.Revision
	// DiskBytes is the size of the member's data on disk, and UnsyncedBytes the part that a crash can lose.
	DiskBytes, UnsyncedBytes int64
	Disk                     DiskView
}

// Member returns the current state of member id. For a stopped member, the Raft state is recovered from its disk.
func (w *World) Member(id raft.ID) MemberView {
	h := w.host(id)
	v := MemberView{
		DiskBytes:     h.storage.Size(),
		UnsyncedBytes: h.storage.Unsynced(),
		Isolated:      w.isIsolated(id),
		Paused:        h.paused,
		Dead:          h.fatalErr != nil,
		Removed:       !h.absent && !w.safety.Config().IsMember(id),
		Clock:         h.clock.RawReading(w.now),
		ClockRate:     h.clock.Rate(),
		ClockJumps:    h.clock.Jumps(),
		DeadReason:    h.fatalErr,
		// The slowdown is 0 for a member that does not exist yet.
		Disk: DiskView{max(1, h.slowDisk.Factor), h.storage.Faults()},
	}

	if n := h.core(); n != nil {
		v.State = n.State()
		v.TimerFrom = time.Duration(h.clock.ToWorldTime(v.TimerFrom))
		v.TimerUntil = time.Duration(h.clock.ToWorldTime(v.TimerUntil))
	}
	v.ID = id
	if r := h.replica; r != nil {
		v.Up = true
		v.Applied = r.Applied()
		v.Revision = r.Store().Revision()
	}
	return v
}

// MemberIDs returns all current and former members, in ascending order.
func (w *World) MemberIDs() []raft.ID {
	var list []raft.ID
	for i := range w.hosts {
		if !w.hosts[i].absent {
			list = append(list, w.hosts[i].id)
		}
	}
	return list
}

// Inspector gives read-only access to the current details of a [World], such as its logs, messages, files, leases, and
// clients. Use it to draw the cluster or to choose the next fault.
type Inspector struct{ world *World }

// Inspector returns a view of the logs, the network, the disks and the clients.
func (w *World) Inspector() Inspector { return Inspector{w} }

// IsResponsive reports whether a member is up, is not paused, and is not blocked by a slow disk.
func (in Inspector) IsResponsive(id raft.ID) bool { return in.world.host(id).isResponsive() }

// StartedAt returns when a member's process last started, or false if it never has.
func (in Inspector) StartedAt(id raft.ID) (unit.Time, bool) {
	h := in.world.host(id)
	return h.startedAt, h.incarnation > 0
}

// IsReachable reports whether member from can expect a response from member to. That's the case if to is responsive and
// no partition blocks either direction.
func (in Inspector) IsReachable(from, to raft.ID) bool {
	return in.IsResponsive(to) && in.world.network.IsOpen(from, to)
}

// LastStepped returns the member whose replica has most recently handled an input, or 0 if none has.
func (in Inspector) LastStepped() raft.ID { return in.world.lastStepped }

// PendingTriggers returns the conditional actions ([action.When]) that have not fired. The list includes those that
// [action.EndFaults] or [action.Settle] canceled.
func (in Inspector) PendingTriggers() (list []action.When) {
	for _, x := range in.world.triggers {
		if x.isPending() {
			list = append(list, x.When)
		}
	}
	return list
}

// Entry returns entry i of member id's log, or false if there is none. For a stopped member, it reads the log on
// disk.
func (in Inspector) Entry(id raft.ID, i raft.Index) (raft.Entry, bool) {
	if n := in.world.host(id).core(); n != nil {
		return n.Entry(i)
	}
	return raft.Entry{}, false
}

// core returns the member's Raft node. A stopped member's node is recovered from its disk, and is nil if that fails.
func (h *host) core() replica.Core {
	if h.replica != nil {
		return h.replica.Node()
	}
	return h.offlineCore
}

// readOfflineCore recovers the Raft node of stopped member h from its disk, for inspection. It returns nil on
// failure.
func (w *World) readOfflineCore(h *host) replica.Core {
	r, _, err := w.openUnchecked(h)
	if err != nil {
		return nil
	}
	return r.Node()
}

// IsBlocked reports whether a partition blocks the link from one member to another.
func (in Inspector) IsBlocked(from, to raft.ID) bool { return in.world.network.IsBlocked(from, to) }

// LinkView describes a network link between two members that flaps, or has its own latency or loss settings.
type LinkView struct {
	From, To raft.ID
	// Link holds the latency, loss and bandwidth between the two members, or is nil if the defaults apply.
	Link *action.Link
	// FlapPeriod is the period of a flapping partition, or 0.
	FlapPeriod unit.Time
}

// Links returns all links that flap or have non-default settings.
func (in Inspector) Links() []LinkView {
	w := in.world
	var list []LinkView
	for _, from := range w.MemberIDs() {
		for _, to := range w.MemberIDs() {
			v := LinkView{
				From: from, To: to, Link: w.network.Override(from, to), FlapPeriod: w.network.FlapPeriod(from, to),
			}
			if v.Link != nil || v.FlapPeriod > 0 {
				list = append(list, v)
			}
		}
	}
	return list
}

// MessageView is a message in flight, between members or between a client and a member.
type MessageView struct {
	// ID is unique in the run.
	ID int64
	// From and To are the sender's and receiver's member IDs, or 0 for a client.
	From, To raft.ID
	// Message is the Raft message in flight, or nil for traffic between a client and a member.
	Message raft.Message
	Name    action.MessageName
	// Op is the history index of the client operation that the message belongs to, or −1 for Raft and watch messages.
	Op int
	// Stream is the ID of the watch stream that carries the message, if any.
	Stream   uint64
	Response kv.Response
	Err      error
	// Client is the name of the client that sends or receives the message, or "" for a Raft message.
	Client        string
	StreamKind    StreamMessageKind
	WatchResponse *watch.Response
	Sent, Arrives unit.Time
	// Lost predicts that the message will be dropped: its link is blocked, or its receiver is down or has given up.
	Lost bool
}

// StreamMessageKind says what a message on a watch stream does, such as opening the stream or carrying a response.
type StreamMessageKind uint8

// The kinds of messages on a watch stream.
const (
	// NoStream: the message belongs to no watch stream.
	NoStream StreamMessageKind = iota
	// StreamOpen: the client opens the stream.
	StreamOpen
	// StreamCredit is a flow-control message with which a client allows the member to send one more watch response.
	StreamCredit
	// StreamProgress: the client requests a progress notification.
	StreamProgress
	// StreamClose: the client closes the stream.
	StreamClose
	// StreamResponse: the member sends a response.
	StreamResponse
)

// streamMessageIDBase offsets the MessageView.ID of watch messages, so that they never collide with other messages'
// IDs.
const streamMessageIDBase = 1 << 50

// InFlight returns the messages in flight, ordered by ID.
func (in Inspector) InFlight() []MessageView {
	w := in.world
	var list []MessageView
	for _, k := range w.queue.heap {
		x := &w.queue.arena[k.slot()]
		sent := min(x.sent, w.now) // a watch response may still wait for an fsync
		f := MessageView{From: x.from, To: x.member, Sent: sent, Arrives: k.at, Op: -1, Message: x.message}
		switch x.kind {
		case doDeliver:
			f.ID = int64(x.number)
			f.Name = x.name
			f.Lost = w.network.IsBlocked(f.From, f.To) || w.host(f.To).replica == nil
		case doRequest, doReply:
			w.fillClientMessage(&f, x)
		case doWatchCreate, doWatchCredit, doWatchProgress, doWatchClose, doWatchResponse:
			// Watch messages have no number of their own, so derive an ID from their sequence number in the queue.
			f.ID = -streamMessageIDBase - int64(k.order>>slotBits)
			w.fillStreamMessage(&f, x)
		default:
			continue
		}
		list = append(list, f)
	}

	slices.SortStableFunc(list, func(a, b MessageView) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// MessageName returns the name by which an action.MessageFault can select the Raft message with messageID
// (trace.Event.N), or false if that message is not in flight.
func (in Inspector) MessageName(messageID uint64) (action.MessageName, bool) {
	for _, k := range in.world.queue.heap {
		if x := &in.world.queue.arena[k.slot()]; x.kind == doDeliver && x.number == messageID {
			return x.name, true
		}
	}
	return action.MessageName{}, false
}

// fillClientMessage sets view's ID, client, operation and result from x, a client request or reply in flight.
func (w *World) fillClientMessage(view *MessageView, x *scheduledEvent) {
	a := attempt(x.number)
	view.Op = a.opIndex()
	view.Client = w.record.Op(view.Op).Name

	// Raft messages have the positive IDs. Requests get odd negative ones, and replies even ones.
	if x.kind == doRequest {
		view.ID = -int64(2*x.number + 1)
		view.Lost = w.host(view.To).replica == nil
		return
	}

	view.ID = -int64(2*x.number + 2)
	view.Lost = !w.isAwaiting(x.client, a)
	view.Response, view.Err = finishReads(x.reply.response, x.reply.err)
}

// fillStreamMessage sets view's client and watch fields from x, a message in flight on a watch stream.
func (w *World) fillStreamMessage(view *MessageView, x *scheduledEvent) {
	view.Stream = x.number
	view.Client = w.config.Clients[x.client].Name
	view.WatchResponse = x.response
	view.StreamKind = map[scheduledKind]StreamMessageKind{
		doWatchCreate:   StreamOpen,
		doWatchCredit:   StreamCredit,
		doWatchProgress: StreamProgress,
		doWatchClose:    StreamClose,
		doWatchResponse: StreamResponse,
	}[x.kind]

	if x.kind == doWatchResponse {
		view.Lost = w.clients[x.client].watcher.stream != x.number
	} else {
		view.Lost = w.host(view.To).replica == nil
	}
}

// DiskView describes the faults of a member's disk.
type DiskView struct {
	// Slow is the factor by which all operations are slower, at least 1.
	Slow int64
	disk.Faults
}

// Files returns the files on a member's disk, sector by sector: the segments of its log and its snapshots.
func (in Inspector) Files(id raft.ID) []disk.File { return in.world.host(id).storage.Files() }

// Syncs reports whether a running member is waiting for an fsync of its log or of a snapshot, respectively.
func (in Inspector) Syncs(id raft.ID) (log, snapshot bool) {
	h := in.world.host(id)
	if h.replica == nil {
		return false, false
	}

	for _, k := range in.world.queue.heap {
		x := &in.world.queue.arena[k.slot()]
		isOfRunningProcess := x.member == id && x.incarnation == h.incarnation
		if isOfRunningProcess && !x.syncEnded {
			log = log || x.kind == doLogSynced
			snapshot = snapshot || x.kind == doSnapshotSaved || x.kind == doSnapshotReceived
		}
	}
	return log, snapshot
}

// IsLogFile reports whether a file with that name is a log segment.
func IsLogFile(name string) bool { return strings.HasPrefix(name, storage.LogDir) }

// FileTail returns about the last n bytes of a member's file, in whole sectors, as the process sees them.
func (in Inspector) FileTail(id raft.ID, name string, n int64) []byte {
	return in.world.host(id).storage.Tail(name, n)
}

// CommitIndex returns the highest index that any member knows to be committed.
func (in Inspector) CommitIndex() raft.Index { return in.world.safety.CommitIndex() }

// HasWorkingLeader reports whether the cluster has a leader that can commit entries, meaning that a quorum of members
// is running, in the leader's term, and not partitioned from it. A member that an fsync blocks for an election timeout
// doesn't count as running.
func (in Inspector) HasWorkingLeader() bool {
	w := in.world
	runs := func(h *host) bool { return h.replica != nil && !h.paused && (!h.stalled || !h.isLongStall) }
	isOpen := func(from, to raft.ID) bool { return !w.network.IsBlocked(from, to) && w.mayDeliver(from, to) }
	if w.Leader() == 0 {
		return false
	}

	leader := w.host(w.Leader())
	supporters := make([]raft.ID, 0, action.MaxMembers)
	for i := range w.hosts {
		if h := &w.hosts[i]; runs(h) && h.term == leader.term && isOpen(leader.id, h.id) && isOpen(h.id, leader.id) {
			supporters = append(supporters, h.id)
		}
	}
	return runs(leader) && safety.IsQuorum(supporters, leader.core().Members())
}

// MaxLag returns how many entries the shortest synced log in the cluster is behind the commit index. Members that are
// down don't count.
func (in Inspector) MaxLag() (lag raft.Index) {
	w := in.world
	commit := in.CommitIndex()
	for i := range w.hosts {
		h := &w.hosts[i]
		if h.replica == nil || h.core().Durable()+lag >= commit || !w.safety.Config().IsMember(h.id) {
			continue
		}

		// Just after a snapshot is installed, its file is durable, but the new log is not.
		stored := max(h.core().Durable(), h.core().Snapshot().Last.Index)
		lag = max(lag, commit-min(stored, commit))
	}
	return lag
}
