package history

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// ReadReport reads a report of etcd's robustness tests: a directory that contains client-1, client-2 and so on. The
// operations of all clients form one history, in call order.
func ReadReport(report fs.FS) (File, error) {
	b := newFileBuilder(Options{Format: EtcdReport})
	readOperations := func(in *bufio.Reader, _ string) error { return b.readEtcdOperations(in) }
	if err := readEach(report, "client-*/operations.json", readOperations); err != nil {
		return File{}, err
	}
	if len(b.Entries) == 0 {
		return File{}, errors.New("there is no client-*/operations.json with an operation in this directory: " +
			"pass the directory of a single etcd robustness test report")
	}
	if err := readEach(report, "client-*/watch.json", b.readEtcdWatches); err != nil {
		return File{}, err
	}

	slices.SortStableFunc(b.Entries, func(x, y Entry) int { return cmp.Compare(x.Call, y.Call) })
	return b.finish()
}

// readEach calls read for each file of report that matches pattern. read must return io.EOF if it succeeds.
func readEach(report fs.FS, pattern string, read func(in *bufio.Reader, name string) error) error {
	names, err := fs.Glob(report, pattern)
	if err != nil {
		return err
	}

	for _, name := range names {
		file, err := report.Open(name)
		if err != nil {
			return err
		}
		err = read(bufio.NewReader(file), name)
		_ = file.Close() // it was only read

		if problem, ok := errors.AsType[*Error](err); ok {
			problem.File = name
		}
		if !errors.Is(err, io.EOF) {
			return err
		}
	}
	return nil
}

// eachEtcdObject decodes each JSON object in a file of a report, and calls convert, which must take all its fields. It
// reads until an error, which is io.EOF at the end of in.
func eachEtcdObject[T any](in *bufio.Reader, what string, convert func(line int, object *T) error) error {
	var inspector objectInspector
	decoder := newStrictDecoder()
	for objects := (jsonSplitter{in: in}); ; {
		text, err := objects.next()
		if err != nil {
			return err
		}

		var object T
		if err = decodeInspected(text, &object, decoder, &inspector); err != nil {
			return errorAt(objects.objectLine, "not %s in the format of etcd's robustness tests: %v", what, err)
		}
		if err := cmp.Or(convert(objects.objectLine, &object), rejectLeftover(&object, what)); err != nil {
			return withLine(objects.objectLine, err)
		}
	}
}

// decodeInspected decodes text into *object if it passes the inspection, which needs valid JSON. Decoding validates the
// text anyway, so only one that is long enough to exceed the limits has to be validated separately beforehand.
func decodeInspected(text []byte, object any, decoder *strictDecoder, inspector *objectInspector) (err error) {
	if len(text) > maxElements && json.Valid(text) {
		_, err = inspector.inspect(text, true)
		if err == nil {
			err = decoder.decode(text, object, nil)
		}
	} else if err = decoder.decode(text, object, nil); err == nil {
		_, err = inspector.inspect(text, true)
	}
	return err
}

// finishReport completes a report, or the operations of one of its clients.
func (b *fileBuilder) finishReport() {
	b.inferUpdates()
	b.WatchEvents = distinctEvents(b.Watches)

	isHashed := false
	for i := range b.Entries {
		spec.EachOp(b.Entries[i].Request, func(r kv.Request) {
			put, _ := r.(kv.PutRequest)
			isHashed = isHashed || strings.HasPrefix(put.Value, etcdHashPrefix)
		})
	}
	if isHashed {
		b.Assumptions.Add("hashed-values", 0, "long values are equal if their hashes are")
	}
}

// The operations of a client as etcd's robustness tests write them, from v3.6 on.
type (
	etcdOperation struct {
		ClientID int `json:"ClientId"`
		Input    etcdInput
		Call     int64
		Output   etcdOutput
		Return   int64
		Metadata json.RawMessage // repeats the output
	}
	// etcdInput is a request in an etcd robustness report. Besides Type, exactly one field is set.
	etcdInput struct {
		Type        string
		LeaseGrant  *etcdLease
		LeaseRevoke *etcdLease
		Range       *etcdRange
		Txn         *etcdTxn
		Defragment  *struct{}
		Compact     *struct{ Revision kv.Revision }
	}
	etcdLease struct{ LeaseID kv.LeaseID }
	etcdRange struct {
		Start, End string
		Limit      int64
		KeysOnly   bool
		Revision   kv.Revision
	}
	etcdTxn struct {
		Conditions                               []etcdCondition
		OperationsOnSuccess, OperationsOnFailure []etcdTxnOp
	}
	// etcdCondition is a transaction's comparison of Key: by version if ExpectedVersion is set, else by mod revision.
	etcdCondition struct {
		Key              string
		ExpectedRevision int64
		ExpectedVersion  int64
	}
	etcdTxnOp struct {
		Type  string
		Range etcdRange
		Put   struct {
			Key     string
			Value   etcdValue
			LeaseID kv.LeaseID
		}
		Delete struct{ Key string }
	}
	etcdOutput struct {
		Txn *struct {
			Failure bool
			Results []etcdResult
		}
		Range       *etcdResult
		LeaseGrant  *etcdLease
		LeaseRevoke *struct{}
		Defragment  *struct{}
		Compact     *struct{}
		Revision    kv.Revision
		MemberID    string `json:"member-id"`
		// ClientError means that the request definitely failed. Error means that its outcome is unknown.
		ClientError, Error string
		// PartialResponse and Persisted mean that the request took effect, but its response was not recorded.
		PartialResponse, Persisted bool
		PersistedRevision          kv.Revision
	}
	// etcdResult is the result of a range or of an operation in a transaction.
	etcdResult struct {
		KVs     []etcdPair
		Count   int64
		Deleted int64
	}
	etcdPair struct {
		Key string
		etcdVersion
	}
	etcdVersion struct {
		Value       etcdValue
		ModRevision kv.Revision
		Version     int64
	}
	// etcdValue is a value in an etcd robustness report, which records long values only as a Hash.
	etcdValue struct {
		Value string
		Hash  uint32
	}
)

const (
	etcdPut    = "put-operation"
	etcdGet    = "range-operation"
	etcdDelete = "delete-operation"
	// etcdHashThreshold is the length in bytes from which etcd's reports replace a value by its hash.
	etcdHashThreshold = 20
	etcdHashPrefix    = "(value of hash "
)

// text returns a short value as it is, and a long value as "(value of hash …)". etcd's robustness reports may record
// only the hash of a long value.
func (v etcdValue) text() string {
	if v.Value != "" && (v.Hash != 0 || len(v.Value) >= etcdHashThreshold) { // requests may record long values unhashed
		h := fnv.New32a()
		h.Write([]byte(v.Value))
		if v.Hash != 0 && v.Hash != h.Sum32() {
			return fmt.Sprintf("(%s with the wrong hash %08x)", v.Value, v.Hash)
		}
		v.Hash = h.Sum32()
	}

	// A hash of 0 means that the value was recorded in full.
	if v.Hash == 0 {
		return v.Value
	}
	return fmt.Sprintf("%s%08x)", etcdHashPrefix, v.Hash)
}

// pair converts v to a kv.KeyValue. Fields that the report omits become linearize.NotRecorded.
func (v etcdVersion) pair(key string) kv.KeyValue {
	return kv.KeyValue{
		Key: key, Value: v.Value.text(), CreateRevision: linearize.NotRecorded,
		ModRevision: decodeOptional(v.ModRevision), Version: decodeOptional(v.Version),
		Lease: linearize.NotRecorded,
	}
}

// readEtcdOperations adds the operations on keys and leases in one client's operations.json. It reads until an error,
// which is io.EOF at the end of in.
func (b *fileBuilder) readEtcdOperations(in *bufio.Reader) error {
	return eachEtcdObject(in, "an operation", func(line int, op *etcdOperation) (err error) {
		op.Metadata, op.Output.MemberID = nil, ""
		if op.Input.Defragment != nil && op.Input == (etcdInput{Type: op.Input.Type, Defragment: op.Input.Defragment}) {
			*op = etcdOperation{} // a defragmentation changes no data
			return nil
		}

		e := Entry{Line: line, Name: strconv.Itoa(op.ClientID)}
		e.Operation = linearize.Operation{Client: take(&op.ClientID), Call: take(&op.Call), Outcome: linearize.Unknown}
		if e.Call < 0 {
			return fmt.Errorf("it was called at %d: timestamps can't be negative", e.Call)
		}
		if e.Request, err = op.Input.takeRequest(); err != nil {
			return err
		}

		err = b.takeEtcdOutcome(op, &e.Operation)
		b.Entries = appendDoubling(b.Entries, e)
		return err
	})
}

// takeEtcdOutcome moves the outcome of op to o. It stays unknown if the response was not fully recorded.
func (b *fileBuilder) takeEtcdOutcome(op *etcdOperation, o *linearize.Operation) (err error) {
	out := &op.Output
	returned := take(&op.Return)
	_, isCompaction := o.Request.(kv.CompactRequest)
	switch {
	case out.Error != "":
		o.Err = errors.New(take(&out.Error))
		return nil // etcd's recorder makes up the return time of a failed request
	case out.PartialResponse, out.Persisted:
		*out = etcdOutput{}
		b.Assumptions.Add("partial-response", 0,
			"a request whose response is only partly recorded has an unknown outcome")
		return nil
	case isCompaction && take(&out.Compact) != nil:
		out.Revision = 0 // it's −1
		b.Assumptions.Add("partial-response", 0,
			"a compaction may have happened late or never, since the report omits the revision of its response")
		return nil
	case returned < o.Call:
		return fmt.Errorf(returnBeforeCall, returned, o.Call)
	}

	o.Return = returned
	h := kv.Header{Revision: take(&out.Revision)}
	if out.ClientError != "" {
		o.Outcome = linearize.Refused
		o.Err = errors.New(take(&out.ClientError))
		return nil
	}

	o.Outcome = linearize.Completed
	if o.Response, err = out.takeResponse(h, o.Request); err == nil && hasUnrecordedVersion(o) {
		b.Assumptions.Add("not-recorded", 0, "a Version or ModRevision that is missing or 0 matches any number")
	}
	return err
}

// hasUnrecordedVersion reports whether o read a pair without its version or mod revision.
func hasUnrecordedVersion(o *linearize.Operation) (found bool) {
	spec.EachPair(o.Request, o.Response, func(p *kv.KeyValue, _ kv.Revision) {
		found = found || p.Version == linearize.NotRecorded || p.ModRevision == linearize.NotRecorded
	})
	return found
}

// takeRequest removes the request from in.
func (in *etcdInput) takeRequest() (kv.Request, error) {
	kind := take(&in.Type)
	is := func(name string) bool { return kind == name || kind == "" }
	switch {
	case in.Range != nil && is("range"):
		return take(&in.Range).request(), nil
	case in.Txn != nil && is("txn"):
		return take(&in.Txn).request()
	case in.LeaseGrant != nil && is("leaseGrant"):
		return kv.LeaseGrantRequest{ID: take(&in.LeaseGrant).LeaseID}, nil
	case in.LeaseRevoke != nil && is("leaseRevoke"):
		return kv.LeaseRevokeRequest{ID: take(&in.LeaseRevoke).LeaseID}, nil
	case in.Compact != nil && is("compact"):
		return kv.CompactRequest{Revision: take(&in.Compact).Revision}, nil
	}
	return nil, fmt.Errorf("an operation of type %s has no request", quoteExcerpt(kind))
}

// request converts r from the format of etcd's robustness reports to a kv.RangeRequest.
func (r etcdRange) request() kv.Request {
	return kv.RangeRequest{
		Key: r.Start, End: r.End, Limit: r.Limit, KeysOnly: r.KeysOnly, Revision: r.Revision,
	}
}

// request converts t to a kv.Request. etcd's reports wrap plain puts and deletes in transactions, which it unwraps.
func (t *etcdTxn) request() (kv.Request, error) {
	compare, err1 := tryConvert(t.Conditions, etcdCondition.compare)
	success, err2 := tryConvert(t.OperationsOnSuccess, etcdTxnOp.request)
	failure, err3 := tryConvert(t.OperationsOnFailure, etcdTxnOp.request)
	if len(compare) == 0 && len(success) == 1 && len(failure) == 0 {
		return success[0], cmp.Or(err1, err3)
	}
	return kv.TxnRequest{Compare: compare, Success: success, Failure: failure}, cmp.Or(err1, err2, err3)
}

// compare converts c, which is on the mod revision unless it has an expected version.
func (c etcdCondition) compare() (kv.Compare, error) {
	compare := kv.Compare{Key: take(&c.Key), Operator: kv.Equal}
	if c.ExpectedVersion > 0 {
		compare.Target, compare.Number = kv.TargetVersion, take(&c.ExpectedVersion)
	} else {
		compare.Target, compare.Number = kv.TargetMod, take(&c.ExpectedRevision)
	}
	return compare, rejectLeftover(&c, "this condition")
}

// request converts an operation in a branch of a recorded transaction.
func (op etcdTxnOp) request() (r kv.Request, err error) {
	kind := take(&op.Type)
	switch kind {
	case etcdGet:
		r = take(&op.Range).request()
	case etcdPut:
		put := take(&op.Put)
		r = kv.PutRequest{Key: put.Key, Value: put.Value.text(), Lease: put.LeaseID}
	case etcdDelete:
		r = kv.DeleteRangeRequest{Key: take(&op.Delete).Key}
	default:
		return nil, fmt.Errorf("unknown operation %s in a transaction: use %s, %s, or %s",
			quoteExcerpt(kind), etcdGet, etcdPut, etcdDelete)
	}
	return r, rejectLeftover(&op, "this kind of operation")
}

// takeResponse removes the response to request from out.
func (out *etcdOutput) takeResponse(h kv.Header, request kv.Request) (kv.Response, error) {
	switch r := request.(type) {
	case kv.LeaseGrantRequest:
		if granted := take(&out.LeaseGrant); granted != nil {
			return kv.LeaseGrantResponse{Header: h, ID: cmp.Or(granted.LeaseID, r.ID)}, nil
		}
	case kv.LeaseRevokeRequest:
		if take(&out.LeaseRevoke) != nil {
			return kv.LeaseRevokeResponse{Header: h}, nil
		}
	case kv.CompactRequest:
	default:
		if _, isRead := r.(kv.RangeRequest); isRead && out.Range != nil {
			return take(&out.Range).response(h, r)
		}
		if txn := take(&out.Txn); txn != nil {
			return txnResponse(h, r, !txn.Failure, txn.Results)
		}
	}
	return nil, fmt.Errorf("the output does not fit the request %s", quoteExcerpt(request.String()))
}

// response converts r to the response to a get, put or delete, with header h.
func (r etcdResult) response(h kv.Header, request kv.Request) (resp kv.Response, err error) {
	switch request := request.(type) {
	case kv.RangeRequest:
		pairs := convert(take(&r.KVs), func(p etcdPair) kv.KeyValue { return p.pair(p.Key) })
		more := request.Limit > 0 && r.Count > int64(len(pairs))
		if r.Count == linearize.NotRecorded {
			return nil, errors.New("a Count can't be negative")
		}
		resp = kv.RangeResponse{Header: h, KVs: pairs, Count: take(&r.Count), More: more}
	case kv.DeleteRangeRequest:
		resp = kv.DeleteRangeResponse{Header: h, Deleted: take(&r.Deleted)}
	default:
		resp = kv.PutResponse{Header: h}
	}
	return resp, rejectLeftover(&r, "the result of this kind of operation")
}

// txnResponse converts the response to a transaction, or to the plain request that it wraps. The report omits the
// revisions of inner responses: they are the previous revision up to the first change, and the new one from then on.
func txnResponse(h kv.Header, request kv.Request, succeeded bool, results []etcdResult) (kv.Response, error) {
	txn, isTxn := request.(kv.TxnRequest)
	if !isTxn {
		txn.Success = []kv.Request{request}
	}
	branch := spec.Branch(txn, succeeded)
	if len(branch) != len(results) || (!isTxn && !succeeded) {
		return nil, fmt.Errorf("a transaction's branch has %d operations, but %d results", len(branch), len(results))
	}

	changes := func(i int) bool {
		_, isPut := branch[i].(kv.PutRequest)
		return isPut || results[i].Deleted > 0
	}
	now := h // the header of the next inner response
	for i := range branch {
		if changes(i) {
			now.Revision = h.Revision - 1
		}
	}

	resp := kv.TxnResponse{Header: h, Succeeded: succeeded}
	for i := range branch {
		if changes(i) {
			now = h
		}
		inner, err := results[i].response(now, branch[i])
		if err != nil || !isTxn {
			return inner, err
		}
		resp.Responses = append(resp.Responses, inner)
	}
	return resp, nil
}
