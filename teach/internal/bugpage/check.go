package bugpage

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/report/display"
)

// facts returns the state of the members and the clients, as short statements that a script can claim.
func (r *replay) facts() (facts []string) {
	for _, m := range r.members() {
		facts = append(facts, r.memberFacts(&m)...)
	}
	for _, c := range r.clients() {
		facts = append(facts, fmt.Sprintf("%s %s → %s", c.Name, c.Request, c.Response))
	}
	return facts
}

func (r *replay) memberFacts(m *display.Member) (facts []string) {
	add := func(format string, args ...any) { facts = append(facts, m.Name+" "+fmt.Sprintf(format, args...)) }
	id := raft.ID(m.ID)
	if m.Role == display.RoleDown {
		add("down")
	} else {
		add("%s %d", m.Role, m.Term)
		add("commit %d", m.Commit)
		for pair := range r.world.Store(id).All() {
			add("%s=%s", pair.Key, pair.Value)
		}
	}

	log := "log"
	if m.SnapshotIndex > 0 {
		log += fmt.Sprintf(" snapshot(%d)", m.SnapshotIndex)
	}
	for _, e := range m.Log {
		log += fmt.Sprint(" ", e.Term)
	}
	add("%s", log)
	add("disk %d", m.Durable-m.Missing)
	add("term %d vote %d", m.Term, m.Vote)

	add("voters %s", raft.Names(r.world.Member(id).Members.Voters))
	if m.Role == display.RoleLeader {
		for _, p := range m.Peers {
			add("match S%d %d", p.ID, p.Match)
		}
		if r.spec.kind == KindLanes {
			add("lease %t", holdsLease(r.world, id))
		}
	}
	return facts
}

// checkClaims returns an error for each claim that is neither a fact, nor part of an event from firstEvent on.
func (r *replay) checkClaims(claims []string, firstEvent int) (err error) {
	facts := r.facts()
	for _, claim := range claims {
		// A single word would match too many events to prove anything.
		isEvent := strings.Contains(claim, " ") && r.hasEvent(claim, firstEvent)
		if !isEvent && !slices.Contains(facts, claim) {
			subject, _, _ := strings.Cut(claim, " ")
			related := lists.Filter(facts, func(f string) bool {
				return strings.HasPrefix(f, subject)
			})
			err = errors.Join(err, fmt.Errorf("%q is false; the facts are: %s", claim, strings.Join(related, "; ")))
		}
	}
	return err
}

// namePattern matches what a text says about a run without a claim: a leader, member, term, entry or value.
var namePattern = regexp.MustCompile(`\b(?:S\d+ leads term \d+|S\d+|[Tt]erm \d+|(?:[Ee]ntry|index) \d+|[xy] = \w+)\b`)

// checkProse returns an error for each leader, member, term, entry or value in text that the run has not had so far.
func (r *replay) checkProse(text string) (err error) {
	for _, name := range namePattern.FindAllString(text, -1) {
		if !r.hasHad(name) {
			err = errors.Join(err, fmt.Errorf("the text says %q, which the run has not had so far", name))
		}
	}
	return err
}

// hasHad reports whether the run so far has had what a match of namePattern names.
func (r *replay) hasHad(name string) bool {
	words := strings.Fields(strings.ToLower(name))
	number, _ := strconv.ParseUint(words[len(words)-1], 10, 64) // 0 for members, which need none
	members := r.members()
	// The forms are "S1", "x = 1", "S1 leads term 2", "term 2", and lastly "entry 3" or "index 3".
	switch {
	case len(words) == 1:
		return slices.ContainsFunc(members, func(m display.Member) bool { return m.Name == name })
	case words[1] == "=":
		return r.hasEvent(fmt.Sprintf("put %s %s", words[0], words[2]), 0)
	case words[1] == "leads":
		return r.hasEvent(name, 0)
	case words[0] == "term":
		return slices.ContainsFunc(r.events, func(e trace.Event) bool { return uint64(e.Term) == number })
	}
	return slices.ContainsFunc(members, func(m display.Member) bool { return m.Last >= number }) ||
		uint64(r.world.Inspector().CommitIndex()) >= number
}

// Trace returns the run of a scenario as the author of a script needs it: each step that changes a fact or has a
// notable event, with its time, those events and the new facts.
func Trace(scenarioText string) (string, error) {
	r, err := newReplay(scenarioText, figureSpec{})
	if err != nil {
		return "", err
	}

	var out strings.Builder
	var before []string
	for r.step(r.length) {
		var parts []string
		for _, e := range r.world.Events() {
			if _, ok := e.Sentence(); ok || e.Kind == trace.WatchDelivered {
				parts = append(parts, "("+e.Describe()+")")
			}
		}

		facts := r.facts()
		for _, fact := range facts {
			if !slices.Contains(before, fact) {
				parts = append(parts, fact)
			}
		}
		before = facts
		if len(parts) > 0 {
			fmt.Fprintf(&out, "%v %s\n", r.world.Now(), strings.Join(parts, "; "))
		}
	}
	return out.String(), nil
}
