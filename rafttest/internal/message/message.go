// Package message parses the RPCs of the Raft under test by reflection, because their types and field names vary.
package message

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Message is an RPC request or reply, normalized to the fields of the Raft paper. Missing fields are zero.
type Message struct {
	Class trace.Class
	Term  int
	// Index and EntryTerm are lastLogIndex and lastLogTerm in RequestVote, prevLogIndex and prevLogTerm in
	// AppendEntries, and lastIncludedIndex and lastIncludedTerm in InstallSnapshot.
	Index, EntryTerm int
	Entries          []Entry
	Commit           int
	// OK is the voteGranted field of a RequestVote reply, or the success field of an AppendEntries reply.
	OK bool
	// Aligned is set once Index and Commit have been converted to the indices that the state machine sees. Some Rafts
	// count from 0 in messages, but apply from 1.
	Aligned bool
	// Readable is set if reflection found all the fields that the Raft paper requires for this RPC.
	Readable bool
}

// Entry is an entry of a log.
type Entry struct {
	Term int
	// Command is the entry's command formatted as text. Commands are only compared, so their type is not needed.
	Command string
}

// FormatLastEntry describes the end of a candidate's log: "log is empty" or "last entry is 7 of term 4".
func (m *Message) FormatLastEntry() string {
	if m.EntryTerm <= 0 {
		return "log is empty"
	}
	return fmt.Sprintf("last entry is %d of term %d", m.Index, m.EntryTerm)
}

// Classify infers the type of an RPC from the method's name, or else from the fields of its arguments.
func Classify(method string, args any) trace.Class {
	name := normalizeName(method[strings.LastIndexByte(method, '.')+1:])
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(name, word) })
	}
	vote := has("vote", "elect")
	switch {
	case vote && has("pre"), has("reply", "response", "result"): // some Rafts send replies as separate RPCs
		return trace.OtherRPC
	case vote:
		return trace.RequestVote
	case has("snap"):
		return trace.InstallSnapshot
	case has("append", "entries", "heartbeat", "replicat"):
		return trace.AppendEntries
	}
	f := fieldPathsOf(reflect.TypeOf(args))
	switch {
	case f.ok != nil: // a request with a success field must be a type that requests and replies share
		return trace.OtherRPC
	case f.entries != nil && f.commit != nil:
		return trace.AppendEntries
	case f.index != nil && f.entryTerm != nil && f.term != nil && f.commit == nil:
		return trace.RequestVote
	}
	return trace.OtherRPC
}

// ReadRequest extracts Raft's standard fields from an RPC's arguments. class is the RPC's type, such as RequestVote.
func ReadRequest(class trace.Class, args any) Message {
	m, f := readMessage(class, args)
	switch m.Class {
	case trace.RequestVote, trace.InstallSnapshot:
		m.Readable = f.term != nil && f.index != nil && f.entryTerm != nil
	case trace.AppendEntries, trace.Heartbeat:
		m.Readable = f.term != nil && f.index != nil && f.entryTerm != nil && f.commit != nil
		if len(m.Entries) == 0 {
			m.Class = trace.Heartbeat
		}
	case trace.OtherRPC:
	}
	return m
}

// ReadReply extracts the term and the success flag from an RPC's reply. class is the RPC's type, such as RequestVote.
func ReadReply(class trace.Class, reply any) Message {
	m, f := readMessage(class, reply)
	m.Readable = f.ok != nil || class == trace.InstallSnapshot
	return m
}

// readMessage extracts Raft's standard fields from a request or reply struct. The second result tells which fields
// were found.
func readMessage(class trace.Class, message any) (Message, *fieldPaths) {
	v := reflect.ValueOf(message)
	for v.Kind() == reflect.Pointer && !v.IsNil() {
		v = v.Elem()
	}
	f := fieldPathsOf(v.Type())
	m := Message{
		Class:     class,
		Term:      intField(v, f.term),
		Index:     intField(v, f.index),
		EntryTerm: intField(v, f.entryTerm),
		Commit:    intField(v, f.commit),
		OK:        boolField(v, f.ok),
	}
	preVote := class == trace.RequestVote && boolField(v, f.preVote)
	partialSnapshot := class == trace.InstallSnapshot && f.done != nil && !boolField(v, f.done)
	if preVote || partialSnapshot {
		m.Class = trace.OtherRPC // pre-votes and partial snapshots change neither vote nor log
	}
	if f.entries != nil {
		m.Entries = readEntries(v.FieldByIndex(f.entries))
	}
	return m, f
}

// readEntries extracts the term and command of each element of list, a slice of user-defined log entries.
func readEntries(list reflect.Value) []Entry {
	entries := make([]Entry, list.Len())
	for i := range entries {
		v := list.Index(i)
		for v.Kind() == reflect.Pointer && !v.IsNil() {
			v = v.Elem()
		}
		f := fieldPathsOf(v.Type())
		entries[i] = Entry{Term: intField(v, f.term)}
		if f.term == nil { // the field has a name such as LogTerm
			entries[i].Term = intField(v, f.entryTerm)
		}
		if f.command != nil {
			entries[i].Command = FormatCommand(v.FieldByIndex(f.command).Interface())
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

// boolField returns the bool v.FieldByIndex(fieldPath), or false if fieldPath is nil.
func boolField(v reflect.Value, fieldPath []int) bool {
	return fieldPath != nil && v.FieldByIndex(fieldPath).Bool()
}

// intField returns v.FieldByIndex(fieldPath), which may have any integer type, or 0 if fieldPath is nil.
func intField(v reflect.Value, fieldPath []int) int {
	if fieldPath == nil {
		return 0
	}
	f := v.FieldByIndex(fieldPath)
	if f.CanInt() {
		return int(f.Int())
	}
	return int(f.Uint()) //nolint:gosec // terms and indices of a short run are small
}
