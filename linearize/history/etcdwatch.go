package history

import (
	"bufio"
	"cmp"
	"fmt"
	"math"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// Watch is a watch in a report of etcd's robustness tests, with everything that its client received.
type Watch struct {
	// File and Line locate the watch in the report.
	File string
	Line int
	// Key is the watched key or, if IsPrefix is set, the prefix of the watched keys.
	Key      string
	IsPrefix bool
	// From is the first revision that was requested, or 0 if the watch started at the current one.
	From      kv.Revision
	Responses []WatchResponse
}

// WatchResponse is one message of a Watch.
type WatchResponse struct {
	// Revision is the revision in the header, or 0 if it wasn't recorded.
	Revision kv.Revision
	// Events holds the changes. Numbers that a report omits are linearize.NotRecorded.
	Events []WatchEvent
	// IsProgress marks a notification that all events up to Revision have been delivered.
	IsProgress bool
	// Received is on the clock of the operations, or math.MaxInt64 if it wasn't recorded.
	Received int64
}

// WatchEvent is a change that a Watch received.
type WatchEvent struct {
	kv.Event
	// IsCreate is set if a put created its key, and Existed if the key was already there. Neither is set for a put in
	// an old report, which doesn't tell them apart.
	IsCreate, Existed bool
}

// The watches of a client as etcd's robustness tests write them.
type (
	etcdWatch struct {
		Request struct {
			Key                                        string
			Revision                                   kv.Revision
			WithPrefix, WithProgressNotify, WithPrevKV bool
		}
		Responses []etcdWatchResponse
	}
	etcdWatchResponse struct {
		Events           []etcdWatchEvent
		IsProgressNotify bool
		Revision         kv.Revision
		Time             int64
		Error            string
	}
	etcdWatchEvent struct {
		Type, Key string
		Value     etcdValue
		Revision  kv.Revision
		IsCreate  *bool
		PrevValue *etcdVersion
	}
)

// readEtcdWatches adds the watches in one client's watch.json. It reads until an error, which is io.EOF at the end.
func (b *fileBuilder) readEtcdWatches(in *bufio.Reader, fileName string) error {
	return eachEtcdObject(in, "a watch", func(line int, w *etcdWatch) (err error) {
		watch := Watch{
			File: fileName, Line: line,
			Key: take(&w.Request.Key), IsPrefix: take(&w.Request.WithPrefix), From: max(0, take(&w.Request.Revision)),
		}
		// etcd may omit notifications and previous values even if they were requested. Those that arrive are checked.
		w.Request.WithProgressNotify, w.Request.WithPrevKV = false, false

		watch.Responses, err = tryConvert(take(&w.Responses), etcdWatchResponse.response)
		b.Watches = append(b.Watches, watch)
		return err
	})
}

func (r etcdWatchResponse) response() (WatchResponse, error) {
	r.Error = "" // a watch can end at any time
	events, err := tryConvert(take(&r.Events), etcdWatchEvent.event)
	response := WatchResponse{take(&r.Revision), events, take(&r.IsProgressNotify), take(&r.Time)}
	if response.Received <= 0 {
		response.Received = math.MaxInt64
	}
	return response, cmp.Or(err, rejectLeftover(&r, "the response of a watch"))
}

func (e etcdWatchEvent) event() (event WatchEvent, err error) {
	key, revision := take(&e.Key), take(&e.Revision)
	event.Existed = e.IsCreate != nil && !*e.IsCreate

	switch kind := take(&e.Type); kind {
	case etcdDelete:
		event.Existed = true
		event.Event = kv.Event{Kind: kv.EventDelete, KV: kv.KeyValue{Key: key, ModRevision: revision}}
	case etcdPut:
		event.KV = kv.KeyValue{
			Key: key, Value: take(&e.Value).text(), ModRevision: revision,
			CreateRevision: linearize.NotRecorded, Version: linearize.NotRecorded, Lease: linearize.NotRecorded,
		}
		if isCreate := take(&e.IsCreate); isCreate != nil && *isCreate {
			event.IsCreate = true
			event.KV.CreateRevision, event.KV.Version = revision, 1
		}
	default:
		return event, fmt.Errorf("unknown type of event %s: use %s or %s", quoteExcerpt(kind), etcdPut, etcdDelete)
	}

	if previous := take(&e.PrevValue); previous != nil {
		event.Prev = new(previous.pair(key))
	}
	return event, rejectLeftover(&e, "this event")
}

// inferUpdates marks the puts without IsCreate as updates, since etcd omits fields that are false. If no event has that
// field, the report is too old for it.
func (b *fileBuilder) inferUpdates() {
	var unmarked []*WatchEvent
	hasCreate := false
	for _, w := range b.Watches {
		for _, r := range w.Responses {
			for n := range r.Events {
				e := &r.Events[n]
				hasCreate = hasCreate || e.IsCreate
				if !e.IsCreate && !e.Existed {
					unmarked = append(unmarked, e)
				}
			}
		}
	}

	for _, e := range unmarked {
		e.Existed = hasCreate
	}
	if len(unmarked) > 0 && !hasCreate {
		b.Assumptions.Add("not-recorded", 0, "a watch event may have created its key, since none has IsCreate")
	}
}

// distinctEvents returns the first event that the watches received for each key and revision.
func distinctEvents(watches []Watch) (events []kv.Event) {
	type change struct {
		key      string
		revision kv.Revision
	}
	seen := map[change]bool{}
	for _, w := range watches {
		for _, r := range w.Responses {
			for _, e := range r.Events {
				if c := (change{e.KV.Key, e.KV.ModRevision}); !seen[c] {
					seen[c] = true
					events = append(events, e.Event)
				}
			}
		}
	}
	return events
}
