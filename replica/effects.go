package replica

import (
	"io"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
)

// Input is an event for Replica.Step, such as a Request, Receive or Synced. Pass it by value.
type Input interface{ isInput() }

// Wake is the input that fires expired timers. Pass it to Step no later than Effects.Wake.
type Wake struct{}

// Campaign makes the member's election timer fire now.
type Campaign struct{}

// Receive delivers a message from another member. An InstallSnapshot must include its Data.
type Receive struct {
	From    raft.ID
	Message raft.Message
}

// Request is a client's operation. Ticket is a nonzero ID that the driver chooses. It comes back in the Reply and, if
// the operation goes through the log, in Effects.Applied on every member.
type Request struct {
	Ticket  uint64
	Request kv.Request
	// Caller is authorized when the request is executed, against the users and roles of that moment.
	Caller auth.Caller
	// Timeout is how long the client waits for the reply, 0 if it sets no limit. A request that has
	// found no leader by then is dropped without a reply. A read or a keep-alive that no leader has confirmed by
	// then is not retried, and fails with kv.ErrTimeout. Without a limit, it fails after etcd's request timeout.
	Timeout time.Duration
}

// Reconfigure requests a membership change. The Reply, which has no Response, comes once new members have joined as
// learners. Core.Members shows when they have been promoted.
type Reconfigure struct {
	Ticket uint64
	Change Change
}

// Transfer requests a leadership transfer to another member. If To is 0, the leader chooses the
// one with the most entries. It gives up after an election timeout. There is no reply.
type Transfer struct{ To raft.ID }

// Synced is the input that reports a completed WAL sync (Effects.Sync). All records written before it are durable.
type Synced struct{}

// DiskSpace reports whether the disk is too full for the log to grow. While it is, the member proposes nothing by
// itself, so leases don't expire.
type DiskSpace struct{ Full bool }

// SnapshotSaved reports that the file of a SnapshotJob is durable, with the size and checksum that Encode returned.
type SnapshotSaved struct {
	Index          raft.Index
	Size, Checksum uint64
}

// SnapshotAborted reports that the file of a SnapshotJob was not written, for example for lack of space. The member
// keeps its log, and may request another snapshot.
type SnapshotAborted struct{}

// SnapshotUnreadable reports that a snapshot file is damaged or missing, so that the member must save a new one.
type SnapshotUnreadable struct{}

// TakeSnapshot requests a snapshot now, unless one is being saved.
type TakeSnapshot struct{}

// SnapshotReceived reports that all chunks of a snapshot are in a durable file. The member reads the
// file and installs it if it is complete.
type SnapshotReceived struct {
	Snapshot raft.Snapshot
	File     io.Reader
}

// WatchCreate adds a watcher to a client's stream, and opens the stream if there is none with that number.
// The driver chooses the numbers in ascending order, and uses each only once per incarnation.
type WatchCreate struct {
	Stream uint64
	// Client is the owner of the stream, or 0 if the driver does not tell its clients apart.
	Client watch.ClientID
	Create watch.CreateRequest
	// Caller needs the permission to read the watched keys. The watcher is canceled if that is revoked.
	Caller auth.Caller
	// RequireLeader rejects the watcher if the member has no leader, and cancels the stream after three election
	// timeouts without one. Otherwise the stream is silent while the member is partitioned.
	RequireLeader bool
}

// WatchCredit is flow control for a watch stream: it allows N more responses. A stream starts with no credit. Without
// credit its watchers lag, so a slow client does not grow the member's memory. The driver must return the credit for a
// response once it has sent it, because until then the response counts against the limit on buffered events.
type WatchCredit struct {
	Stream uint64
	N      int
}

// WatchCancel removes a watcher from a stream.
type WatchCancel struct {
	Stream uint64
	ID     watch.ID
}

// WatchTick sends a progress notification to each watcher of a stream that set ProgressNotify and has had no events
// since the last tick.
type WatchTick struct{ Stream uint64 }

// WatchProgress requests a notification that all events so far have been sent. There is none while the watcher lags.
type WatchProgress struct{ Stream uint64 }

// WatchClose closes a client's watch stream, with all its watchers.
type WatchClose struct{ Stream uint64 }

func (Wake) isInput()               {}
func (Campaign) isInput()           {}
func (Receive) isInput()            {}
func (Request) isInput()            {}
func (Reconfigure) isInput()        {}
func (Transfer) isInput()           {}
func (Synced) isInput()             {}
func (DiskSpace) isInput()          {}
func (SnapshotSaved) isInput()      {}
func (SnapshotAborted) isInput()    {}
func (SnapshotReceived) isInput()   {}
func (SnapshotUnreadable) isInput() {}
func (WatchCreate) isInput()        {}
func (WatchCredit) isInput()        {}
func (WatchProgress) isInput()      {}
func (WatchCancel) isInput()        {}
func (WatchTick) isInput()          {}
func (TakeSnapshot) isInput()       {}
func (WatchClose) isInput()         {}

// Effects is the I/O that the caller of Step must perform, such as WAL writes, messages and client replies. It is
// valid until the next Step.
type Effects struct {
	// Write lists records to append to the WAL, in order. The caller may retain their bytes.
	Write []wal.Encoded
	// Sync asks the caller to sync the WAL, including this step's records, and then pass Synced to Step. At most one
	// sync is outstanding at a time.
	Sync bool
	// Trim, if not 0, allows the caller to delete the WAL records numbered below it. Snapshot files may be deleted
	// too, except for the newest and those that Raft still needs (Core.Snapshots).
	Trim uint64
	// Save is a snapshot for the caller to write to disk, or nil. No further snapshot is requested until the caller
	// passes SnapshotSaved or SnapshotAborted to Step.
	Save *SnapshotJob
	// Chunks are parts of the leader's snapshot to write to a file, in order. After the last chunk, the caller must
	// pass SnapshotReceived to Step.
	Chunks []raft.Chunk
	// Installed is the leader's snapshot if it replaced this member's state machine in this step, and otherwise nil.
	Installed *raft.Snapshot
	// Removed means that this member has applied its own removal from the cluster. After the other
	// effects, the caller must stop the member permanently.
	Removed bool
	// Sends lists the messages to send now. The caller must fill each InstallSnapshot with its chunk of the snapshot
	// file (WithData), and verify the file before the first chunk (IsSnapshotIntact). If the file is damaged or
	// missing, the caller drops the message and passes SnapshotUnreadable to Step.
	Sends []Envelope
	// Appended is the first log index written by this step, 0 if there is none.
	Appended raft.Index
	// Replies lists the replies to requests that this member received.
	Replies []Reply
	// Applied lists the log entries applied to the state machine, in order.
	Applied []AppliedEntry
	// WatchResponses lists responses for watching clients, in order.
	WatchResponses []WatchResponse
	// Ignored says why a message was ignored, or raft.NotIgnored.
	Ignored raft.IgnoreReason
	// Wake is when the replica's next timer expires, or the current time if it has work left. Pass Wake to Step then.
	Wake time.Duration
	// Violation is a Raft invariant that this step violated, or nil if there is none.
	Violation *raft.Violation
}

// Envelope is a message with its recipient.
type Envelope struct {
	To      raft.ID
	Message raft.Message
	// IsHeartbeat is set if Message must not wait behind other data; see [raft.Send].
	IsHeartbeat bool
}

// SnapshotJob is a snapshot to write: the state after applying Last.
type SnapshotJob struct {
	Last raft.Position
	// State is a clone of the state machine, so that the member can apply entries while the snapshot is written.
	State *machine.Machine
	// Checkpoint is set only with Config.Standalone. The caller must then insert it into the WAL itself, as
	// wal.Writer.Split describes, and may delete the earlier records and snapshots before it passes SnapshotSaved.
	Checkpoint *wal.Checkpoint
	// Index is set by Encode, for a host that wants to be able to call machine.Salvage.
	Index []uint64
}

// Reply is the outcome of a Request: a Response or an error. An error is definite: the request has
// not taken effect and never will. Some requests get no reply.
type Reply struct {
	Ticket   uint64
	Response kv.Response
	Err      error
	// Index is the index of the request's log entry, 0 if it needed none.
	Index raft.Index
}

// AppliedEntry is a log entry that was applied.
type AppliedEntry struct {
	Position raft.Position
	// Members is the configuration that the entry introduced, or nil if there is none.
	Members *raft.Configuration
	// Ticket is the ID of the client request that produced this entry, or 0 if no client proposed it.
	Ticket uint64
	// Caller is the sender of that request.
	Caller auth.Caller
	// Request is the operation that the entry contains. It is nil for no-op and configuration entries.
	Request  kv.Request
	Response kv.Response
	Err      error
	// Revision is the revision of the store after the entry.
	Revision kv.Revision
}

// WatchResponse is a response on a client's stream.
type WatchResponse struct {
	Stream   uint64
	Response watch.Response
}
