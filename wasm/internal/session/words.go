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

// sentence describes the current situation, the most important part of it.
func sentence(w *raftsim.World) string {
	if v := w.Violation(); v != nil {
		return v.Error()
	}
	ids := w.MemberIDs()
	up := 0
	var deluded, candidate string
	for _, id := range ids {
		m := w.Member(id)
		switch {
		case !m.Up:
			continue
		case m.Role == raft.Leader && m.CutOff:
			deluded = fmt.Sprintf("%s is cut off, but still considers itself the leader of term %d", raft.Name(id), m.Term)
		case m.Role == raft.Candidate:
			candidate = fmt.Sprintf("%s asks for votes in term %d", raft.Name(id), m.Term)
		case m.Role == raft.PreCandidate && candidate == "":
			candidate = fmt.Sprintf("%s asks whether it would win an election", raft.Name(id))
		}
		up++
	}
	leader := w.Leader()
	switch {
	case 2*up <= len(ids):
		return fmt.Sprintf("only %d of %d members are running, so nothing can be written", up, len(ids))
	case deluded != "":
		return deluded
	case candidate != "":
		return candidate
	case leader == 0:
		return "there is no leader: the first member to time out asks for votes"
	}
	return leaderSentence(w, leader)
}

func leaderSentence(w *raftsim.World, leader raft.ID) string {
	m := w.Member(leader)
	behind := 0
	for _, f := range m.Followers {
		if f.Match > 0 && f.Match < m.Commit { // 0: the leader has not heard from it yet
			behind++
		}
	}
	text := fmt.Sprintf("%s leads term %d", raft.Name(leader), m.Term)
	switch {
	case behind > 0:
		return fmt.Sprintf("%s; %d of its %d followers lag behind", text, behind, len(m.Followers))
	case m.Last.Index > m.Commit:
		return fmt.Sprintf("%s and sends entry %d to the others", text, m.Last.Index)
	}
	return text
}

// entryWords describes an entry, in a few characters and completely.
func entryWords(e *raft.Entry) (label, detail string) {
	if e.Kind == raft.NoOp {
		return "∅", fmt.Sprintf("the empty entry with which a leader starts term %d", e.Term)
	}
	if e.Kind == raft.ConfigChange {
		members, err := raft.DecodeConfiguration(e.Data)
		if err != nil {
			return "?", err.Error()
		}
		return "cfg", "the members: " + members.String()
	}
	_, request, err := replica.DecodeEntry(e.Data)
	if err != nil {
		return "?", err.Error()
	}
	return shortRequest(request), clip(fmt.Sprint(request))
}

// entryCache contains descriptions of entries, because every frame shows the same few entries
// for each member.
type entryCache map[string][2]string

// maxCached is the maximum number of entries in an entryCache.
const maxCached = 500

// entry is like entryWords.
func (c *entryCache) entry(e *raft.Entry) (label, detail string) {
	if e.Kind != raft.Normal {
		return entryWords(e)
	}
	words, ok := (*c)[e.Data]
	if !ok {
		if *c == nil || len(*c) >= maxCached {
			*c = entryCache{}
		}
		words[0], words[1] = entryWords(e)
		(*c)[e.Data] = words
	}
	return words[0], words[1]
}

// commandWords describes the command in an entry.
func commandWords(data string) string {
	_, request, err := replica.DecodeEntry(data)
	if err != nil {
		return err.Error()
	}
	return clip(fmt.Sprint(request))
}

// linesOf describes a request. A transaction has a line for each condition and each step, which
// begins with if, and, then or else.
func linesOf(r kv.Request) string {
	txn, ok := r.(kv.TxnRequest)
	if !ok {
		return clip(fmt.Sprint(r))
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
	add("if", wordsOf(txn.Compare))
	add("then", stepsOf(txn.Success))
	if len(txn.Compare) > 0 {
		add("else", stepsOf(txn.Failure))
	}
	return shorten(words.String(), 3*maxText)
}

// inWords replaces a transaction in a sentence about it by what linesOf says, on one line.
func inWords(text string, r kv.Request) string {
	if _, ok := r.(kv.TxnRequest); !ok {
		return text
	}
	words := strings.TrimSuffix(linesOf(r), "\nelse do nothing")
	return strings.Replace(text, fmt.Sprint(r), strings.ReplaceAll(words, "\n", " "), 1)
}

// commandOf returns what a person types for a transaction, "" if that is too long to be typed again.
func commandOf(r kv.Request) string {
	if _, ok := r.(kv.TxnRequest); ok {
		if text := kv.Command(r); len(text) <= 4*maxText {
			return text
		}
	}
	return ""
}

// stepsOf describes one side of a transaction.
func stepsOf(list []kv.Request) []string {
	if len(list) == 0 {
		return []string{"do nothing"}
	}
	return wordsOf(list)
}

func wordsOf[T any](list []T) (words []string) {
	for _, x := range list {
		words = append(words, clip(fmt.Sprint(x)))
	}
	return words
}

// shortRequest describes the first change of a request in a few characters.
func shortRequest(r kv.Request) string {
	switch r := r.(type) {
	case kv.PutRequest:
		return shortKey(r.Key) + "=" + shorten(r.Value, 4)
	case kv.DeleteRangeRequest:
		return "−" + shortKey(r.Key)
	case kv.TxnRequest:
		for _, op := range r.Success {
			if !kv.ReadOnly(op) {
				return shortRequest(op)
			}
		}
		return "txn"
	case kv.RangeRequest:
		return "get"
	}
	name, _, _ := strings.Cut(fmt.Sprint(r), " ")
	return name
}

// shortKey shortens a key to at most three characters. If it is too long, they are the start of
// the last part of its path.
func shortKey(key string) string {
	if utf8.RuneCountInString(key) <= 3 {
		return shorten(key, 3)
	}
	key = key[strings.LastIndexByte(key, '/')+1:]
	return string([]rune(shorten(key, 3))[:min(1, len(key))])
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

// clip limits the length of a text from a user.
func clip(text string) string { return shorten(text, maxText) }

// shorten truncates a text to n characters, and removes what is not valid UTF-8.
func shorten(text string, n int) string {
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
