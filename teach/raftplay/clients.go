package raftplay

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/replica"
)

// relayOf returns the member for which a client such as "S2-to-S3" passes writes on. A lesson about servers without
// Raft needs that, and the figure draws such a client as part of its member.
func relayOf(client string) (member string, ok bool) {
	member, _, ok = strings.Cut(client, "-to-")
	return member, ok
}

// DisplayName returns the name of a client in pictures and sentences. All of Ann's connections, such as Ann/2, are Ann.
// The console's client is Guest, because its own name, "you", would not fit a sentence such as "… sends tea".
func DisplayName(client string) string {
	owner, _, _ := strings.Cut(client, "/")
	if owner == scenario.ConsoleClient {
		return "Guest"
	}
	return owner
}

// HasCard reports whether a client is drawn as a box with its requests. Two kinds are not: the console's client, which
// only prepares a run, and a client that relays writes from one member to another.
func HasCard(client string) bool {
	_, isRelay := relayOf(client)
	return !isRelay && client != scenario.ConsoleClient
}

// drawClients returns the cards of the clients, each with its requests so far.
func (r *Recorder) drawClients() (clients []Client) {
	for _, c := range r.world.Config().Clients {
		if HasCard(c.Name) {
			clients = append(clients, Client{Name: c.Name})
		}
	}

	for _, i := range r.ops {
		name := r.world.Record().Op(i).Name
		c := &clients[slices.IndexFunc(clients, func(c Client) bool { return c.Name == name })]
		c.Requests = append(c.Requests, r.drawRequest(i))
	}
	return clients
}

// drawRequest returns the line on a card for operation i. It has ToneHarm if i is one of the two operations of r.harm,
// or a successful read of the same key that was sent at the same instant as the stale one.
func (r *Recorder) drawRequest(i int) Request {
	op := r.world.Record().Op(i)
	request := Request{Text: formatRequest(&op), Response: formatResponse(&op), Tone: ToneNo}
	if HasSucceeded(&op) {
		request.Tone = ToneYes
	}
	if r.harm == nil {
		return request
	}

	// If two clients read at once and get different values, both reads are marked.
	read := r.world.Record().Op(r.harm.Read)
	isSameRequest := HasSucceeded(&op) && op.Called == read.Called && reflect.DeepEqual(op.Request, read.Request)
	if isSameRequest || i == r.harm.Earlier {
		request.Tone = ToneHarm
	}
	return request
}

// HasSucceeded reports whether op has ended with a response that is no error.
func HasSucceeded(op *record.Op) bool { return op.Ended && op.Outcome == linearize.Completed }

// access returns the key of a put or a get, and the value that it has written or read. The value is "" if a get has
// found no key, or has no response yet. The key is "" for any other request, including a read of a range or of an old
// revision.
func access(op *record.Op) (key, value string, isWrite bool) {
	switch request := op.Request.(type) {
	case kv.PutRequest:
		return request.Key, request.Value, true
	case kv.RangeRequest:
		if request.End == "" && request.Revision == 0 && !request.KeysOnly && !request.CountOnly {
			key = request.Key
		}
	}
	if read, _ := op.Response.(kv.RangeResponse); len(read.KVs) > 0 {
		value = read.KVs[0].Value
	}
	return key, value, false
}

// formatRequest returns the text of a request on a card, such as "read lunch", "write sushi" or "add tea".
func formatRequest(op *record.Op) string {
	key, value, isWrite := access(op)
	if !isWrite {
		return "read " + key
	}

	pair := formatPair(key, value)
	isSideDish := key != LunchKey && standsAlone(value) // without its key, it would seem to replace the lunch
	if isSideDish {
		return "add " + pair
	}
	return "write " + pair
}

// formatResponse returns the text of the response to op on a card, such as "waiting", "OK" or "sushi".
func formatResponse(op *record.Op) string {
	key, value, isWrite := access(op)
	switch redirect, isRedirect := errors.AsType[*replica.NotLeaderError](op.Err); {
	case !op.Ended:
		return "waiting"
	case op.Outcome == linearize.Unknown:
		return "no response"
	case isRedirect && redirect.Leader != 0:
		return "ask " + raft.Name(redirect.Leader)
	case errors.Is(op.Err, kv.ErrNoLeader):
		return "no leader"
	case op.Outcome == linearize.Refused:
		return "refused"
	case isWrite:
		return "OK"
	}
	return formatPair(key, value)
}

// Harm is a read that contradicts an earlier response: it returns a value that had been replaced by then.
type Harm struct {
	// Earlier and Read are the two operations' indexes in the world's record. Earlier is a write or another read.
	Earlier, Read int
	Key           string
	// Text quotes both responses.
	Text string

	missedValue string
}

// FindHarm returns the first harm to a client with a card, or nil. It is meant for runs of puts and gets of single
// keys. A history with harm is not linearizable, but not every such history has two responses that show it.
func FindHarm(w *raftsim.World) *Harm {
	for i := range w.Record().NumOps() {
		if harm := harmOf(w, i); harm != nil {
			return harm
		}
	}
	return nil
}

// harmOf returns the Harm in which operation i is the stale read, or nil. It looks for an earlier operation that wrote
// or read another value of the key, and had succeeded before the read was sent. If every write of the value that was
// read had finished before that operation began, the value had been replaced. For example:
//
//	put pizza → OK, then put sushi → OK, then get → pizza
func harmOf(w *raftsim.World, i int) *Harm {
	read := w.Record().Op(i)
	key, value, isWrite := access(&read)
	if isWrite || !HasSucceeded(&read) || !HasCard(read.Name) {
		return nil
	}

	for j := range i {
		earlier := w.Record().Op(j)
		otherKey, other, _ := access(&earlier)
		differs := otherKey == key && other != value && HasCard(earlier.Name)
		if differs && precedes(&earlier, &read) && isWrittenBefore(w, &read, &earlier) {
			return &Harm{Earlier: j, Read: i, Key: key, Text: Contrast(&earlier, &read), missedValue: other}
		}
	}
	return nil
}

// Contrast returns a sentence such as "Ann got an OK for “sushi”, but then Bob read “pizza”." earlier must be a put
// or a get that had succeeded when read was sent, and read a get of the same key that has returned another value.
// Otherwise, the result is "".
func Contrast(earlier, read *record.Op) string {
	key, value, isWrite := access(read)
	otherKey, other, wasWrite := access(earlier)
	isSuccessfulGet := key != "" && !isWrite && HasSucceeded(read)
	valuesDiffer := otherKey == key && other != value
	if !isSuccessfulGet || !valuesDiffer || !precedes(earlier, read) {
		return ""
	}

	quote := func(value string) string {
		if standsAlone(value) {
			return "“" + shorten(value) + "”"
		}
		return "“" + formatPair(key, value) + "”"
	}
	verb := "read"
	if wasWrite {
		verb = "got an OK for"
	}
	return fmt.Sprintf("%s %s %s, but then %s read %s.",
		DisplayName(earlier.Name), verb, quote(other), DisplayName(read.Name), quote(value))
}

// precedes reports whether a had succeeded when b was sent.
func precedes(a, b *record.Op) bool { return HasSucceeded(a) && a.Returned < b.Called }

// isWrittenBefore reports whether the value that read has returned is older than the operation limit: every put that
// could have written that value had succeeded before limit was sent. That is also true if there is no such put, as for
// a missing key.
func isWrittenBefore(w *raftsim.World, read, limit *record.Op) bool {
	key, value, _ := access(read)
	for i := range w.Record().NumOps() {
		op := w.Record().Op(i)
		k, v, isWrite := access(&op)
		_, isRelay := relayOf(op.Name)
		isRefused := op.Ended && op.Outcome == linearize.Refused
		mayBeSeen := isWrite && k == key && v == value && !isRelay && !isRefused && op.Called <= read.Returned
		if mayBeSeen && !precedes(&op, limit) {
			return false
		}
	}
	return true
}
