package display

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// Sentence capitalizes and punctuates text. The names of the clients of w keep their case.
func Sentence(w *raftsim.World, text string) string {
	text = Clip(strings.TrimSpace(text))
	first, _, _ := strings.Cut(text, " ")
	isClient := slices.ContainsFunc(w.Config().Clients, func(c raftsim.Client) bool { return c.Name == first })
	if r, size := utf8.DecodeRuneInString(text); size > 0 && !isClient {
		text = string(unicode.ToUpper(r)) + text[size:]
	}
	if !strings.HasSuffix(text, ".") && !strings.HasSuffix(text, "…") {
		text += "."
	}
	return text
}

// MaxText is the maximum displayed length of a key, a value or a request, in characters.
const MaxText = 200

// Clip truncates user-supplied text to MaxText characters.
func Clip(text string) string { return Truncate(text, MaxText) }

// Truncate limits a text to n characters including an ellipsis, and replaces invalid UTF-8.
func Truncate(text string, n int) string {
	text = strings.ToValidUTF8(text, "�")
	if utf8.RuneCountInString(text) <= n {
		return text
	}
	return fmt.Sprintf("%.*s…", n-1, text)
}

// ClusterSummary returns a one-line status of the cluster, such as "S1 leads term 3". Problems such as a violation or
// a lost quorum take precedence.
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
			isolatedLeader = fmt.Sprintf("%s is isolated, but still considers itself the leader of term %d",
				raft.Name(id), m.Term)
		case m.Role == raft.Candidate:
			candidate = fmt.Sprintf("%s requests votes in term %d", raft.Name(id), m.Term)
		case m.Role == raft.PreCandidate && candidate == "":
			candidate = fmt.Sprintf("%s requests pre-votes before starting an election", raft.Name(id))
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

// leaderSummary returns a status line that names leader and its term, and mentions lagging followers or an uncommitted
// entry.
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
