package session

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// ClusterSummary states the most important fact about the cluster's current state.
func ClusterSummary(w *raftsim.World) string {
	if v := w.Violation(); v != nil {
		return v.Error()
	}
	ids := w.MemberIDs()
	up := 0
	var isolatedLeader, candidate string
	for _, id := range ids {
		m := w.Member(id)
		switch {
		case !m.Up:
			continue
		case m.Role == raft.Leader && m.Isolated:
			isolatedLeader = fmt.Sprintf("%s is isolated, but still considers itself the leader of term %d", raft.Name(id), m.Term)
		case m.Role == raft.Candidate:
			candidate = fmt.Sprintf("%s requests votes in term %d", raft.Name(id), m.Term)
		case m.Role == raft.PreCandidate && candidate == "":
			candidate = fmt.Sprintf("%s requests pre-votes, to find out whether it would win an election", raft.Name(id))
		}
		up++
	}
	leader := w.Leader()
	switch {
	case 2*up <= len(ids):
		return fmt.Sprintf("only %d of %d members are running, so nothing can be written", up, len(ids))
	case isolatedLeader != "":
		return isolatedLeader
	case candidate != "":
		return candidate
	case leader == 0:
		return "there is no leader: the first member to time out starts an election"
	}
	return leaderSummary(w, leader)
}

func leaderSummary(w *raftsim.World, leader raft.ID) string {
	m := w.Member(leader)
	behind := 0
	for _, f := range m.Followers {
		if f.Match > 0 && f.Match < m.Commit { // 0: no response from this follower yet
			behind++
		}
	}
	text := fmt.Sprintf("%s leads term %d", raft.Name(leader), m.Term)
	switch {
	case behind > 0:
		return fmt.Sprintf("%s; %d of its %d followers lag behind", text, behind, len(m.Followers))
	case m.Last.Index > m.Commit:
		return fmt.Sprintf("%s and replicates entry %d", text, m.Last.Index)
	}
	return text
}

// Entry returns a label of a few characters for a log entry, and its full description.
func Entry(e *raft.Entry) (label, detail string) {
	if e.Kind == raft.NoOp {
		return "∅", fmt.Sprintf("the empty entry with which a leader starts term %d", e.Term)
	}
	if e.Kind == raft.ConfigChange {
		members, err := raft.DecodeConfiguration(e.Data)
		if err != nil {
			return "?", err.Error()
		}
		return "cfg", "configuration: " + members.String()
	}
	_, request, err := replica.DecodeEntry(e.Data)
	if err != nil {
		return "?", err.Error()
	}
	return requestLabel(request), Clip(fmt.Sprint(request))
}

// entryCache contains descriptions of entries, because every frame shows the same few entries
// for each member.
type entryCache map[string][2]string

// maxCachedEntries is the maximum number of entries in an entryCache.
const maxCachedEntries = 500

// describe is a cached describe.Entry.
func (c *entryCache) describe(e *raft.Entry) (label, detail string) {
	if e.Kind != raft.Normal {
		return Entry(e)
	}
	words, ok := (*c)[e.Data]
	if !ok {
		if *c == nil || len(*c) >= maxCachedEntries {
			*c = entryCache{}
		}
		words[0], words[1] = Entry(e)
		(*c)[e.Data] = words
	}
	return words[0], words[1]
}

// Proposal describes the request that is encoded in a proposal or log entry.
func Proposal(data string) string {
	_, request, err := replica.DecodeEntry(data)
	if err != nil {
		return err.Error()
	}
	return Clip(fmt.Sprint(request))
}

// Request describes a request. A transaction has a line for each condition and each step, which
// begins with if, and, then or else.
func Request(r kv.Request) string {
	txn, ok := r.(kv.TxnRequest)
	if !ok {
		return Clip(fmt.Sprint(r))
	}
	var words strings.Builder
	words.WriteString("txn")
	add := func(first string, parts []string) {
		for i, part := range parts {
			if i > 0 {
				first = "and"
			}
			words.WriteString("\n" + first + " " + part)
		}
	}
	add("if", formatEach(txn.Compare))
	add("then", formatTxnBranch(txn.Success))
	if len(txn.Compare) > 0 {
		add("else", formatTxnBranch(txn.Failure))
	}
	return Truncate(words.String(), 3*MaxText)
}

// ExpandTxn replaces the transaction r in a text about it by the description that Request gives, on one line.
func ExpandTxn(text string, r kv.Request) string {
	if _, ok := r.(kv.TxnRequest); !ok {
		return text
	}
	words := strings.TrimSuffix(Request(r), "\nelse do nothing")
	return strings.Replace(text, fmt.Sprint(r), strings.ReplaceAll(words, "\n", " "), 1)
}

// TxnCommand returns the console command for a transaction. It returns "" for other requests and very long commands.
func TxnCommand(r kv.Request) string {
	if _, ok := r.(kv.TxnRequest); ok {
		if text := kv.Command(r); len(text) <= 4*MaxText {
			return text
		}
	}
	return ""
}

// formatTxnBranch describes the requests in the success or failure branch of a transaction.
func formatTxnBranch(list []kv.Request) []string {
	if len(list) == 0 {
		return []string{"do nothing"}
	}
	return formatEach(list)
}

func formatEach[T any](list []T) (words []string) {
	for _, x := range list {
		words = append(words, Clip(fmt.Sprint(x)))
	}
	return words
}

// requestLabel describes the first change of a request in a few characters.
func requestLabel(r kv.Request) string {
	switch r := r.(type) {
	case kv.PutRequest:
		return abbreviateKey(r.Key) + "=" + Truncate(r.Value, 4)
	case kv.DeleteRangeRequest:
		return "−" + abbreviateKey(r.Key)
	case kv.TxnRequest:
		for _, op := range r.Success {
			if !kv.ReadOnly(op) {
				return requestLabel(op)
			}
		}
		return "txn"
	case kv.RangeRequest:
		return "get"
	}
	name, _, _ := strings.Cut(fmt.Sprint(r), " ")
	return name
}

// abbreviateKey shortens a key to at most three characters. If it is too long, they are the start of
// the last part of its path.
func abbreviateKey(key string) string {
	if utf8.RuneCountInString(key) <= 3 {
		return Truncate(key, 3)
	}
	key = key[strings.LastIndexByte(key, '/')+1:]
	return string([]rune(Truncate(key, 3))[:min(1, len(key))])
}

func lineKind(k trace.Kind) protocol.LineKind {
	switch k {
	case trace.RoleChanged:
		return protocol.LineElection
	case trace.MemberCrashed, trace.MemberStarted, trace.StartFailed, trace.MemberRemoved, trace.ActionDone,
		trace.ActionSkipped, trace.ActionWithoutEffect, trace.PropertyViolated:
		return protocol.LineFault
	case trace.OpCompleted, trace.WatchDelivered:
		return protocol.LineResponse
	case trace.OpRefused:
		return protocol.LineRefused
	case trace.OpUnknown:
		return protocol.LineUnknown
	default:
		return protocol.LineOther
	}
}

// Clip truncates user-supplied text to MaxText characters.
func Clip(text string) string { return Truncate(text, MaxText) }

// Truncate limits a text to n characters including an ellipsis, and replaces invalid UTF-8.
func Truncate(text string, n int) string {
	text = strings.ToValidUTF8(text, "�")
	if utf8.RuneCountInString(text) <= n {
		return text
	}
	end := 0
	for range n - 1 {
		_, size := utf8.DecodeRuneInString(text[end:])
		end += size
	}
	return text[:end] + "…"
}

// nthLargest returns the n-th largest value of a list.
func nthLargest(list []int64, n int) int64 {
	list = slices.Clone(list)
	slices.Sort(list)
	return list[len(list)-n]
}
