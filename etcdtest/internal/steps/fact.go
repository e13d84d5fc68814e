package steps

import (
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// Record lists everything that happened to the clients of a run, from its start until End.
type Record struct {
	Facts []Fact
	End   time.Duration
	// IsDropped is set if Facts is empty because the run outgrew the Recorder's limits.
	IsDropped bool
}

// Fact is one thing that happened, with its time on the cluster's clock.
type Fact struct {
	At   time.Duration
	What Content
}

// FactID is one more than the index of a fact in its record. The zero value refers to no fact.
type FactID int

// Content is one of the types in this file that implement it.
type Content interface{ content() }

// Origin says where a request comes from and where it goes. Only Client is always known.
type Origin struct {
	Client string
	Member raft.ID
	Site
	// Goroutine is the sender's ID, or 0 for a client in another process.
	Goroutine int
}

// These clients act for the test or for a fault, and so aren't part of the program.
const (
	Reliable = action.ReliableClient
	Operator = "operator"
)

// Site is a call site in the program.
type Site struct {
	// Source has the innermost lines as text, such as "registry.go:88 ← 61".
	Source string
	// Lines holds the line that chose the request, followed by its callers. It omits wrappers that are evident.
	Lines []Line
	// Recipe names the function of clientv3/concurrency that the program called, such as "Mutex.Lock", or is "".
	Recipe string
}

// STM is the Recipe of every request from concurrency.NewSTM.
const STM = "STM"

// ResumedPrefix begins the Source of a watcher that clientv3 has resumed by itself.
const ResumedPrefix = "resumed by clientv3 for "

// Line is a line of the program.
type Line struct {
	File   string
	Number int
}

// Request is one attempt to send a request. All facts about the attempt point to the same Request.
type Request struct {
	Origin
	// Body is a kv.Request, or the name of another call.
	Body any
}

// Watch is one attempt to create a watcher. When clientv3 resumes a watcher, that's a new Watch.
type Watch struct {
	Origin
	Create         watch.CreateRequest
	RequiresLeader bool
}

type (
	// Sent means that a client began a request.
	Sent struct{ *Request }
	// Applied means that the store executed a write, which can happen after the request returned an error.
	Applied struct {
		*Request
		Response kv.Response
		Events   []kv.Event
	}
	// Returned means that a client received a response or an error. Without either, the request was a plain success.
	Returned struct {
		*Request
		Response kv.Response
		Err      error
		// Mismatch is the compare that failed a transaction, if known.
		Mismatch *kv.Finding
		// IsStale is set for a read that missed a committed write.
		IsStale bool
	}
	// Withheld means that a response has been produced, but won't reach its client until a later Returned.
	Withheld Returned
	// Opened means that a call succeeded in opening a stream.
	Opened struct{ *Request }

	// Expired means that a lease ended although no client revoked it. IsFault is set if it ended early.
	Expired struct {
		Lease   kv.LeaseID
		Events  []kv.Event
		IsFault bool
		// Cause explains an early end, or is "".
		Cause string
	}

	// WatchRequested means that a client asked for a watcher.
	WatchRequested struct{ *Watch }
	// WatchResponded means that a watcher received a response, which ends it if Response.Canceled is set.
	WatchResponded struct {
		*Watch
		Response watch.Response
	}
	// WatchEnded means that the client canceled a watcher or that its stream ended. Err is nil if the cause is unknown.
	WatchEnded struct {
		*Watch
		Err error
	}

	// Touched means that a goroutine accessed a resource outside etcd, which checks the token only if IsFenced is set.
	Touched struct {
		Origin
		Resource string
		Token    int64
		IsFenced bool
	}
	// Closed means that a client was closed or its process crashed. It isn't recorded for clients in other processes.
	Closed struct{ Client string }

	// Deviated means that Explore departs from the default order, which the next step shows.
	Deviated struct{}
	// Noted is a fault or another event that only matters to the reader.
	Noted struct {
		Step Step
		// Target is the request that a fault hit, or nil. Victims are the clients that it hit as a whole.
		Target  *Request
		Victims []string
	}
)

func (Sent) content()           {}
func (Applied) content()        {}
func (Returned) content()       {}
func (Withheld) content()       {}
func (Deviated) content()       {}
func (Opened) content()         {}
func (Expired) content()        {}
func (WatchRequested) content() {}
func (WatchResponded) content() {}
func (WatchEnded) content()     {}
func (Touched) content()        {}
func (Closed) content()         {}
func (Noted) content()          {}

// dataBytes estimates the size of the keys and values that a fact keeps in memory.
func dataBytes(what Content) int {
	switch f := what.(type) {
	case Sent:
		if request, ok := f.Body.(kv.Request); ok {
			return kv.MaxEncodedSize(request)
		}
	case Applied:
		return eventBytes(f.Events) + responseBytes(f.Response)
	case Returned:
		return responseBytes(f.Response)
	case Expired:
		return eventBytes(f.Events)
	case WatchRequested:
		return len(f.Create.Key) + len(f.Create.End)
	case WatchResponded:
		return eventBytes(f.Response.Events)
	}
	return 0
}

func pairBytes(pairs ...kv.KeyValue) (n int) {
	const overhead = 80 // the size of a kv.Event
	for _, pair := range pairs {
		n += overhead + len(pair.Key) + len(pair.Value)
	}
	return n
}

func eventBytes(events []kv.Event) (n int) {
	for _, e := range events {
		n += pairBytes(e.KV)
	}
	return n
}

func responseBytes(response kv.Response) (n int) {
	switch r := response.(type) {
	case kv.RangeResponse:
		return pairBytes(r.KVs...)
	case kv.DeleteRangeResponse:
		return pairBytes(r.PrevKVs...)
	case kv.PutResponse:
		if r.PrevKV != nil {
			return pairBytes(*r.PrevKV)
		}
	case kv.TxnResponse:
		for _, inner := range r.Responses {
			n += responseBytes(inner)
		}
	}
	return n
}
