// Package message reads the RPCs and variables of the Raft under test by reflection, because their types vary.
package message

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Message is an RPC request or reply, normalized to the fields of the Raft paper. Missing fields are zero.
type Message struct {
	Class Class
	Term  int
	// Index and EntryTerm are lastLogIndex and lastLogTerm in RequestVote, prevLogIndex and prevLogTerm in
	// AppendEntries, and lastIncludedIndex and lastIncludedTerm in InstallSnapshot.
	Index, EntryTerm int
	Entries          []Entry `json:"-"` // they would make a trace very large
	Commit           int
	// OK is the voteGranted field of a RequestVote reply, or the success field of an AppendEntries reply.
	OK bool
	// Readable is set if reflection found all the fields that the Raft paper requires for this RPC.
	Readable bool
	// LogSkipped is set in a reply whose sender has not compared the request with its log.
	LogSkipped bool
	// Detached is set in a request that carries the response to an earlier one.
	Detached bool
	// Problem says what could not be read. In a Readable message, it concerns the entries.
	Problem string
}

// Entry is an entry of a log.
type Entry struct {
	Term int
	// Command is the entry's command formatted as text. Commands are only compared, so their type is not needed.
	Command string
}

// Class is the type of an RPC, such as RequestVote or AppendEntries.
type Class string

// The RPCs of the paper. Heartbeat is an AppendEntries without entries.
const (
	RequestVote     Class = "RequestVote"
	AppendEntries   Class = "AppendEntries"
	Heartbeat       Class = "heartbeat"
	InstallSnapshot Class = "InstallSnapshot"
	OtherRPC        Class = "other"
)

// kind returns the normalized name of the message's kind, such as "msgappresp", or "" if it has none.
func (r *reader) kind() string {
	if len(r.candidates[kindRole]) != 1 {
		return ""
	}
	return normalizeName(fmt.Sprint(r.get(kindRole, "type")))
}

// IsResponse reports whether the field for the kind of a message, such as Type, calls it a response.
func IsResponse(message reflect.Value) bool {
	return containsAny(newReader(message).kind(), "resp", "reply")
}

// classify infers the type of an RPC from the names of its method and its kind, or else from its fields.
func (r *reader) classify(method string) Class {
	name := normalizeName(method[strings.LastIndexByte(method, '.')+1:]) + " " + r.kind()
	has := func(words ...string) bool { return containsAny(name, words...) }
	vote := has("vote", "elect")
	switch {
	case vote && has("pre"), has("reply", "resp", "result"): // some Rafts send replies as separate RPCs
		return OtherRPC
	case vote:
		return RequestVote
	case has("snap"):
		return InstallSnapshot
	case has("append", "msgapp", "entries", "heartbeat", "replicat"):
		return AppendEntries
	case r.has(kindRole), r.has(successRole), r.has(rejectRole): // the fields are those of several kinds of messages
	case r.has(entriesRole) && r.has(commitRole):
		return AppendEntries
	case r.has(indexRole) && r.has(entryTermRole) && r.has(termRole) && !r.has(commitRole):
		return RequestVote
	}
	r.problem = "is not recognized as an RPC of the paper"
	return OtherRPC
}

// ReadRequest extracts Raft's standard fields from the arguments of an RPC.
func ReadRequest(method string, args any) Message {
	r := newReader(reflect.ValueOf(args))
	m := Message{Class: r.classify(method)}
	if m.Class != OtherRPC {
		m.Term = Int(r.get(termRole, "term"))
	}

	readPosition := func(prefix string) {
		m.Index = Int(r.get(indexRole, prefix+"Index"))
		m.EntryTerm = Int(r.get(entryTermRole, prefix+"Term"))
	}
	switch m.Class {
	case RequestVote:
		readPosition("lastLog")
		if r.has(preVoteRole) && isTrue(r.get(preVoteRole, "preVote")) {
			m.Class = OtherRPC // it changes no vote
		}
	case InstallSnapshot:
		// etcd's raft keeps the position in the snapshot's metadata.
		if meta := Field(r.value, "Snapshot", "Metadata"); Int(meta, "Index") > 0 {
			m.Index, m.EntryTerm = Int(meta, "Index"), Int(meta, "Term")
		} else {
			readPosition("lastIncluded")
			if r.has(kindRole) && m.Index == 0 { // the fields are for other kinds
				r.noteProblem("has no field recognized as lastIncludedIndex")
			}
		}
		if r.has(doneRole) && !isTrue(r.get(doneRole, "done")) {
			m.Class = OtherRPC // a partial snapshot changes no log
		}
	case AppendEntries, Heartbeat:
		readPosition("prevLog")
		m.Commit = Int(r.get(commitRole, "leaderCommit"))
	case OtherRPC:
		if m.Detached = containsAny(r.kind(), "resp", "reply"); m.Detached {
			r.problem = "carries a response that can't be matched with its request"
		}
	}
	// This is decided before the entries are read: a problem with them leaves the other fields usable.
	m.Readable = m.Class != OtherRPC && r.problem == ""

	if m.Class == AppendEntries && r.carriesSnapshot() {
		m.Readable = false
		r.problem = "may carry a snapshot, which in the paper only InstallSnapshot does"
	}
	if m.Class == AppendEntries {
		// A separate RPC for heartbeats needs no field for entries.
		if r.has(entriesRole) || !containsAny(normalizeName(method), "heartbeat") {
			m.Entries = r.readEntries()
		}
		if len(m.Entries) == 0 {
			m.Class = Heartbeat
		}
	}
	if r.problem != "" {
		m.Problem = fmt.Sprintf("the request of %s %s", method, r.problem)
	}
	return m
}

// carriesSnapshot reports whether a flag or bytes with "snap" in their name are set.
func (r *reader) carriesSnapshot() bool {
	isSet := func(f reflect.StructField) bool {
		v, _ := r.value.FieldByIndexErr(f.Index) // an embedded pointer may be nil
		return isTrue(v) || (v.Kind() == reflect.Slice && v.Len() > 0)
	}
	return slices.ContainsFunc(r.candidates[snapshotRole], isSet)
}

// ReadReply extracts the term and the success flag from the reply to request.
func ReadReply(method string, request *Message, reply any) Message {
	r := newReader(reflect.ValueOf(reply))
	m := Message{Class: request.Class}
	if r.has(termRole) {
		m.Term = Int(r.get(termRole, "term"))
	}

	switch {
	case m.Class == OtherRPC:
		return m
	case m.Class == InstallSnapshot:
		// In the paper, this reply has only a term.
	case r.has(rejectRole) && !r.has(successRole):
		// Neither an empty reply nor one that only announces a newer term is a success.
		hasTerm := m.Term > 0 || request.Term == 0
		m.OK = !isTrue(r.get(rejectRole, "reject")) && hasTerm && m.Term <= request.Term
		if !hasTerm && !containsAny(r.kind(), "heartbeat") {
			r.noteProblem("has no term")
		}
		// etcd's raft ignores its log for heartbeats, and for entries that begin before its commit index.
		short := r.has(indexRole) && Int(r.value, "Index") < request.Index+len(request.Entries)
		m.LogSkipped = containsAny(r.kind(), "heartbeat") || (m.OK && short && containsAny(r.kind(), "app"))
	case m.Class == RequestVote:
		m.OK = isTrue(r.get(successRole, "voteGranted"))
	default:
		m.OK = isTrue(r.get(successRole, "success"))
	}

	if m.Readable = r.problem == ""; !m.Readable {
		m.OK = false
		m.Problem = fmt.Sprintf("the reply of %s %s", method, r.problem)
	}
	return m
}

// readEntries extracts the term and command of each log entry in the message.
func (r *reader) readEntries() (entries []Entry) {
	if !r.has(entriesRole) {
		r.noteProblem("has no slice of entries with a field recognized as their term")
	}

	list := r.get(entriesRole, "entries")
	for i := 0; list.IsValid() && i < list.Len(); i++ {
		e := newReader(list.Index(i))
		role := termRole
		if !e.has(role) { // the field has a name such as LogTerm
			role = entryTermRole
		}

		entries = append(entries, Entry{Term: Int(e.get(role, "term"))})
		if command := e.get(commandRole, "command", "cmd", "data"); command.IsValid() {
			entries[i].Command = FormatCommand(command.Interface())
		}
		if e.problem != "" {
			r.noteProblem("has an entry that " + e.problem)
		}
	}
	return entries
}

// FormatCommand returns a command as text. Equal commands give the same text, even if they contain pointers.
func FormatCommand(command any) string {
	v := reflect.ValueOf(command)
	if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 {
		return string(v.Bytes())
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Struct, reflect.Slice, reflect.Map, reflect.Array:
		if text, err := json.Marshal(command); err == nil {
			return string(text)
		}
	default:
	}
	return fmt.Sprint(command)
}
