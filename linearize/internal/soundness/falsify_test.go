package soundness

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// certainty says whether a falsified record is known to be invalid.
type certainty int

const (
	// maybeValid records are only used to compare the checkers with each other.
	maybeValid certainty = iota
	// contradictsLog means that only another log could explain the history: one with other timed-out writes or expiries.
	contradictsLog
	// invalid means that the property is violated.
	invalid
)

// falsification is one change to a valid record.
type falsification struct {
	name      string
	violates  linearize.PropertyName
	certainty certainty
	apply     func(*record)
}

const linearizability = linearize.PropertyLinearizability

// onlySuspected stands for a log that contradicts the history, although no response shows that yet.
const onlySuspected linearize.PropertyName = "Incremental"

// far is larger than any revision, version, count or TTL of a run.
const far = 1000

// eachVariant calls visit with every copy of v that differs in one field or element. Using reflection, it covers
// fields that are added later. The path ends with the change, in which "?" and "+far" give values that no run has.
func eachVariant(v reflect.Value, path string, visit func(path string, changed reflect.Value)) {
	with := func(change string, set func(c reflect.Value)) {
		c := reflect.New(v.Type()).Elem()
		c.Set(v)
		set(c)
		visit(change, c)
	}

	switch v.Kind() {
	case reflect.Bool:
		with(path+" flipped", func(c reflect.Value) { c.SetBool(!v.Bool()) })
	case reflect.String:
		with(path+" ?", func(c reflect.Value) { c.SetString(v.String() + "?") })
	case reflect.Uint8:
		with(path+" flipped", func(c reflect.Value) { c.SetUint(v.Uint() ^ 1) })
	case reflect.Int64:
		with(path+" +far", func(c reflect.Value) { c.SetInt(v.Int() + far) })
		with(path+" +1", func(c reflect.Value) { c.SetInt(v.Int() + 1) })
		if v.Int()-1 != linearize.NotRecorded {
			with(path+" -1", func(c reflect.Value) { c.SetInt(v.Int() - 1) })
		}
	case reflect.Struct:
		for i := range v.NumField() {
			eachVariant(v.Field(i), path+"."+v.Type().Field(i).Name, func(change string, x reflect.Value) {
				with(change, func(c reflect.Value) { c.Field(i).Set(x) })
			})
		}
	case reflect.Interface:
		eachVariant(v.Elem(), path, visit)
	case reflect.Pointer:
		if v.IsNil() {
			visit(path+" added", reflect.New(v.Type().Elem()))
			return
		}
		visit(path+" removed", reflect.Zero(v.Type()))
		eachVariant(v.Elem(), path, func(change string, x reflect.Value) { visit(change, x.Addr()) })
	case reflect.Slice:
		join := func(parts ...reflect.Value) reflect.Value {
			all := reflect.Zero(v.Type())
			for _, p := range parts {
				all = reflect.AppendSlice(all, p)
			}
			return all
		}
		for i := range v.Len() {
			visit(path+" shortened", join(v.Slice(0, i), v.Slice(i+1, v.Len())))
			visit(path+" repeated", join(v.Slice(0, i+1), v.Slice(i, v.Len())))
			eachVariant(v.Index(i), path, func(change string, x reflect.Value) {
				c := join(v)
				c.Index(i).Set(x)
				visit(change, c)
			})
		}
	default:
		panic(fmt.Sprintf("eachVariant can't change %s, a %v", path, v.Type()))
	}
}

// falsifyResponse returns every change to one field of the response to operation i.
func falsifyResponse(r *record, i int) (list []falsification) {
	op := r.History[i]
	v := reflect.ValueOf(op.Response)
	eachVariant(v, v.Type().Name(), func(path string, changed reflect.Value) {
		f := falsification{path, linearizability, contradictsLog, func(r *record) {
			r.History[i].Response = changed.Interface().(kv.Response)
		}}
		isHeader := strings.HasPrefix(path, v.Type().Name()+".Header.")
		switch {
		case isHeader && !strings.HasSuffix(path, "+far") && !kv.Wrote(op.Response):
			f.certainty = maybeValid // its keys may be the same at the next revision
		case spec.IsLeaseRequest(op.Request) && !isHeader && !strings.Contains(path, ".Keys ") &&
			!strings.Contains(path, "Response.ID "):
			f.certainty = maybeValid // leases change within a revision, and their remaining time is not checked
		case strings.HasSuffix(path, "?") || strings.HasSuffix(path, "+far") || spec.IsSerializable(op.Request):
			f.certainty = invalid
		}
		if spec.IsSerializable(op.Request) {
			f.violates = guarantee.SerializableReads
		}

		list = append(list, f)
		if get, ok := op.Request.(kv.RangeRequest); ok && get.Revision > 0 && !isHeader {
			list = append(list, falsification{path, guarantee.ExplicitRevisions, invalid, f.apply})
		}
	})
	return list
}

// newClient is the number of a client that no run has.
const newClient = 99

// falsifyTime moves operation i just after each one with a higher revision, and just before each with a lower one.
func falsifyTime(r *record, i int) (list []falsification) {
	op := r.History[i]
	stale := spec.IsSerializable(op.Request)
	property := linearizability
	if stale {
		property = guarantee.SerializableReads
	}

	var late, early int64
	for k, other := range r.History {
		if other.Outcome != linearize.Completed || spec.IsSerializable(other.Request) != stale ||
			(stale && r.ServedBy[k] != r.ServedBy[i]) {
			continue
		}
		if other.Response.At() > op.Response.At() && (late == 0 || other.Return < late) {
			late = other.Return + 1
		}
		if other.Response.At() < op.Response.At() {
			early = max(early, other.Call-2)
		}
	}

	for _, move := range []struct {
		name string
		call int64
	}{{"too late", late}, {"too early", early}} {
		if move.call > 0 {
			list = append(list, falsification{move.name, property, invalid, func(r *record) {
				r.History[i].Client = newClient
				r.History[i].Call = move.call
				r.History[i].Return = move.call + 1
			}})
		}
	}
	return list
}

// hasEffect reports whether a completed operation has changed keys or leases, or compacted.
func hasEffect(op *linearize.Operation) bool {
	switch op.Request.(type) {
	case kv.LeaseGrantRequest, kv.LeaseRevokeRequest, kv.CompactRequest:
		return true
	default:
		return kv.Wrote(op.Response)
	}
}

// falsifyOutcome turns the response to operation i into errors.
func falsifyOutcome(r *record, i int) (list []falsification) {
	op := r.History[i]
	refuse := func(name string, violates linearize.PropertyName, c certainty, err error) {
		list = append(list, falsification{name, violates, c, func(r *record) {
			r.History[i].Outcome = linearize.Refused
			r.History[i].Response = nil
			r.History[i].Err = err
		}})
	}
	if hasEffect(&op) {
		refuse(fmt.Sprintf("%T refused", op.Request), guarantee.Honesty, invalid, kv.ErrNoLeader)
	}

	get, ok := op.Request.(kv.RangeRequest)
	if !ok || get.Revision <= 0 {
		return list
	}
	if !slices.ContainsFunc(r.History, func(other linearize.Operation) bool {
		c, ok := other.Request.(kv.CompactRequest)
		return ok && c.Revision > get.Revision && other.Call <= op.Return
	}) {
		refuse("called compacted", guarantee.ExplicitRevisions, invalid, kv.ErrCompacted)
	}
	if !get.Serializable && slices.ContainsFunc(r.History, func(other linearize.Operation) bool {
		return other.Outcome == linearize.Completed && !spec.IsSerializable(other.Request) &&
			other.Return < op.Call && other.Response.At() >= get.Revision
	}) {
		refuse("called future", guarantee.ExplicitRevisions, invalid, kv.ErrFutureRevision)
	}
	return list
}

// falsifyAfterwards adds an operation right after operation i, which behaves as if that had not happened.
func falsifyAfterwards(r *record, i int) []falsification {
	op := r.History[i]
	header := kv.Header{Revision: op.Response.At()}
	add := func(name string, c certainty, request kv.Request, response kv.Response) []falsification {
		return []falsification{{name, linearizability, c, func(r *record) {
			r.ServedBy = append(r.ServedBy, guarantee.Process{})
			r.History = append(r.History, linearize.Operation{
				Client: newClient, Call: op.Return + 1, Return: op.Return + 2,
				Request: request, Outcome: linearize.Completed, Response: response,
			})
		}}}
	}

	absent := kv.RangeRequest{Key: "absent"}
	switch request := op.Request.(type) {
	case kv.CompactRequest:
		if absent.Revision = request.Revision - 1; absent.Revision > 0 {
			return add("compacted revision read", invalid, absent, kv.RangeResponse{Header: header})
		}
	case kv.LeaseRevokeRequest:
		alive := kv.LeaseKeepAliveResponse{Header: header, ID: request.ID, TTL: 2}
		return add("revoked lease renewed", contradictsLog, kv.LeaseKeepAliveRequest(request), alive)
	case kv.PutRequest:
		if request.Lease != 0 {
			gone := kv.LeaseKeepAliveResponse{Header: header, ID: request.Lease}
			return add("key outlives its lease", invalid, kv.LeaseKeepAliveRequest{ID: request.Lease}, gone)
		}
	default:
	}

	header.Revision--
	if kv.Wrote(op.Response) {
		return add("write not seen", invalid, absent, kv.RangeResponse{Header: header})
	}
	return nil
}

// falsifyEntry changes the log entry of operation i, or what members report about it.
func falsifyEntry(r *record, i int) (list []falsification) {
	k := slices.IndexFunc(r.Applied, func(a linearize.AppliedEntry) bool { return a.Op == i })
	add := func(name string, violates linearize.PropertyName, apply func(*record)) {
		list = append(list, falsification{name, violates, invalid, apply})
	}
	if k >= 0 {
		add("entry's effect", guarantee.AppliedLog, func(r *record) { r.Applied[k].Changed = !r.Applied[k].Changed })
	}
	if k >= 0 && hasEffect(&r.History[i]) {
		add(fmt.Sprintf("log truncated at %T", r.History[i].Request), guarantee.Durability, func(r *record) {
			r.Applied = r.Applied[:k]
		})
	}
	if k < 0 || !r.Applied[k].Changed || !kv.Wrote(r.History[i].Response) {
		return list
	}

	add("entry's revision", guarantee.AppliedLog, func(r *record) { r.Applied[k].Revision++ })
	add("entry lost", guarantee.Durability, func(r *record) { r.Applied = slices.Delete(r.Applied, k, k+1) })
	add("entry replaced", guarantee.Durability, func(r *record) { r.Applied[k].Request = kv.PutRequest{Key: "?"} })
	if put, ok := r.History[i].Request.(kv.PutRequest); ok && k == len(r.Applied)-1 {
		again := linearize.AppliedEntry{Index: far, Op: i, Request: put, Changed: true}
		extend := func(name string, a linearize.AppliedEntry, at int64) {
			add(name, onlySuspected, func(r *record) {
				r.Applied = append(r.Applied, a)
				r.appliedAt = maps.Clone(r.appliedAt)
				r.appliedAt[a.Index] = at
			})
		}
		extend("applied twice", again, r.appliedAt[r.Applied[k].Index])
		extend("applied again after its return", again, r.History[i].Return+1)
		again.Op = -1
		extend("entry that nobody requested", again, r.History[i].Return+1)
	}
	if len(r.History) > 1 {
		add("entry of another", guarantee.Durability, func(r *record) { r.Applied[k].Op = 1 - min(i, 1) })
	}
	return list
}

// falsifyBatch changes response k of watch w, which must have events.
func falsifyBatch(r *record, w, k int) (list []falsification) {
	batches := r.Watches[w].Batches
	b := batches[k]
	add := func(name string, c certainty, instead ...guarantee.Batch) {
		list = append(list, falsification{name, guarantee.WatchIsComplete, c, func(r *record) {
			r.Watches[w].Batches = slices.Replace(r.Watches[w].Batches, k, k+1, instead...)
		}})
	}

	first := b.Events[0].KV.ModRevision
	eachVariant(reflect.ValueOf(b.Events), "Events", func(path string, changed reflect.Value) {
		events := changed.Interface().([]kv.Event)
		c := invalid
		if (path == "Events shortened" && !slices.ContainsFunc(batches[k+1:], hasEvents)) || (path == "Events.Prev removed" &&
			slices.ContainsFunc(r.Applied, func(a linearize.AppliedEntry) bool {
				compact, ok := a.Request.(kv.CompactRequest)
				return ok && compact.Revision >= first
			})) {
			c = maybeValid // the event may still come, or the previous pair may be compacted
		}
		add(path, c, guarantee.Batch{Revision: b.Revision, Events: events})
	})

	add("response repeated", invalid, b, b)
	add("progress too early", invalid, guarantee.Batch{Revision: first, Progress: true}, b)
	add("canceled for a revision that it has", invalid, b, guarantee.Batch{Compacted: first + 1})
	add("canceled without a compaction", invalid, guarantee.Batch{Compacted: far})
	if n := len(b.Events); n > 1 && b.Events[n-1].KV.ModRevision == b.Events[n-2].KV.ModRevision {
		add("revision split", invalid, guarantee.Batch{Events: b.Events[:n-1]}, guarantee.Batch{Events: b.Events[n-1:]})
	}
	return append(list,
		falsification{fallsSilent, guarantee.WatchIsComplete, invalid, func(r *record) {
			r.Watches[w].Batches = batches[:k]
			r.Watches[w].Drained = true
		}},
		falsification{"resumed too late", guarantee.WatchIsComplete, invalid, func(r *record) {
			r.Watches[w].Batches = nil
			r.Watches[w].FirstUnseen = first
			r.Watches[w].From = first + 1
		}})
}

const fallsSilent = "falls silent"

func hasEvents(b guarantee.Batch) bool { return len(b.Events) > 0 }
