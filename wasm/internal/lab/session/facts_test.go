package session

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/queue"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// A second run of the visit, without a narrator, lists the facts of each step. It takes them from the messages, logs
// and responses, and applies none of the cluster's rules. Each sentence that makes one of the claims needs its facts.

type claim struct {
	pattern *regexp.Regexp
	// facts are separated by semicolons. If the pattern begins with @, they must hold for each of those members.
	facts string
}

func newClaim(pattern, facts string) claim {
	return claim{regexp.MustCompile(strings.NewReplacer("@", `^(?:S\d+,? |and |They )+`, "§", `(S\d+)`, "#N", `#(\d+)`, " N", ` (\d+)`).Replace(pattern)), facts}
}

var claims = []claim{
	newClaim(`@times? out and`, "@ times out"),
	newClaim(`@.*asks? for votes in term N`, "@ is candidate in $1;@ asks for votes in $1"),
	newClaim(`@.*asks? whether .* could win`, "@ asks for pre-votes"),
	newClaim(`@.*wins term N`, "@ is leader in $1"),
	newClaim(`@.*wins term N once it has N of N votes`, "@ has $2 votes in $1;@ counts $3 voters"),
	newClaim(`@won’t vote for §`, "@ grants $1 false"),
	newClaim(`@votes? for §`, "@ grants $1 true"),
	newClaim(`@(?:won’t )?votes? for §.* logs? (?:is|are) (longer|newer)`, "@ is $2 than $1"),
	newClaim(`@won’t vote for anyone else: (?:it|each) has voted for itself in term N`, "@ has voted for @ in $1"),
	newClaim(`@refuses? because (?:its|their) #N is from another term`, "@ rejects $1"),
	newClaim(`@learns of term N from § and steps down`, "@ steps down in $1;@ hears from $2"),
	newClaim(`@(?:acknowledges|commits) .* as soon as N of N have`, "@ applies with $1 copies;@ counts $2 voters"),
	newClaim(`^Only N of N ha.* confirmed .* to §`, "$3 has an uncommitted entry with $1 copies;$3 counts $2 voters"),
	newClaim(`@forwards .* to its leader, §`, "@ sends ForwardProposal to $1"),
	newClaim(`@checks? with §`, "@ sends ReadIndex to $1"),
	newClaim(`@(?:erases?|replaces?) (pizza|sushi|tacos)`, "@ loses $1"),
	newClaim(`@(?:doesn’t|don’t) receive (pizza|sushi|tacos)`, "@ misses $1"),
	newClaim(`@catch(?:es)? up with §`, "@ hears from $1;@ writes"),
	newClaim(`@needs #N, which § no longer has`, "@ lacks $1;$2 lacks $1"),
	newClaim(`@installs? the snapshot of #1 to #N`, "@ installs $1"),
	newClaim(`@starts? as .*, loading term N and a log up to #N`, "@ starts with $1 and $2"),
	newClaim(`@returns (pizza|sushi|tacos) to (\w+)\.`, "$2 reads $1 at @"),
	newClaim(`@tells (\w+) that there is no`, "$1 reads nothing at @"),
	newClaim(`@doesn’t know of a leader`, "@ follows S0"),
	newClaim(`@can’t reach its leader, §`, "@ follows $1;@ is parted from $1"),
	newClaim(`^§, the leader, has N of N`, "$1 reaches $2;$1 counts $3 voters"),
	newClaim(`^This is a stale read`, "a read is behind"),
	newClaim(`^The compare (succeeds|fails)`, "a compare $1"),
	newClaim(`^(\w+) gets a lease with a TTL of N s`, "$1 is granted $2"),
	newClaim(`^(\w+)’s lease expires, which deletes the key (\S+)\.$`, "the lease of $1 expires;$2 is deleted"),
	newClaim(`^(\w+)’s key is (?:now )?the oldest under (\w+)/`, "$1 is first in $2"),
	newClaim(`^(\w+)’s watch receives .*(pizza|sushi|tacos) at revision N`, "$1 sees $2 at $3"),
	newClaim(`^(\w+) (?:gives up waiting for|stops waiting for|loses the connection to) §`, "$1 hears nothing from $2"),
}

// claimCounts counts the sentences by their claim's pattern, and under the two following keys.
type claimCounts map[string]int

const allSentences, checkedSentences = "all", "checked"

var subjectList, memberName = regexp.MustCompile(`^(S\d+,? |and )*`), regexp.MustCompile(`S\d+`)

func (l *lab) checkSentences(counts claimCounts) {
	l.Helper()
	o := observer{votes: map[string]int{}, owners: map[kv.LeaseID]string{}, logs: map[raft.ID][]raft.Entry{}}
	o.World, _ = raftsim.New(l.scenario().Config())
	for i, step := range l.Story {
		end := l.Time
		if i+1 < len(l.Story) {
			end = min(end, l.Story[i+1].Time-1)
		}
		o.observeUntil(unit.Time(min(end, step.Time-1)))
		o.observeUntil(unit.Time(end))

		var subjects []string
		for _, note := range step.Notes {
			if !strings.HasPrefix(note.Text, "They ") {
				subjects = memberName.FindAllString(subjectList.FindString(note.Text), -1)
			}
			for _, fact := range factsOf(note.Text, subjects, counts) {
				if !o.facts[fact] {
					l.Errorf("%.60s: step %d says %q, but the run has no %q", l.Setup.Description, step.Number, note.Text, fact)
				}
			}
			if strings.Contains(note.Text, "%!") || strings.Contains(note.Text, "S0") || strings.Contains(note.Text, "  ") {
				l.Errorf("%q is malformed", note.Text)
			}
		}
	}
}

func factsOf(sentence string, subjects []string, counts claimCounts) (facts []string) {
	if len(subjects) == 0 {
		subjects = []string{"nobody"}
	}
	for _, c := range claims {
		if match := c.pattern.FindStringSubmatchIndex(sentence); match != nil {
			counts[c.pattern.String()]++
			for _, subject := range subjects {
				expanded := c.pattern.ExpandString(nil, strings.ReplaceAll(c.facts, "@", subject), sentence, match)
				facts = append(facts, strings.Split(string(expanded), ";")...)
			}
		}
	}
	counts[allSentences]++
	counts[checkedSentences] += min(1, len(facts))
	return facts
}

type observer struct {
	*raftsim.World
	facts  map[string]bool
	votes  map[string]int
	owners map[kv.LeaseID]string
	logs   map[raft.ID][]raft.Entry
}

func (o *observer) note(format string, args ...any) { o.facts[fmt.Sprintf(format, args...)] = true }

// reasonToSend matches the facts that make a member send a message in an election.
var reasonToSend = regexp.MustCompile(`^S\d+ (times out|is candidate|is longer|is newer|has voted)`)

// observeUntil replaces the facts by those from now until end. It keeps the reasons of a member that is still saving,
// because the sentence that gives them comes with the message, after the fsync.
func (o *observer) observeUntil(end unit.Time) {
	earlier := o.facts
	o.facts = map[string]bool{}
	for _, id := range o.MemberIDs() {
		if o.Member(id).UnsyncedBytes == 0 {
			continue
		}
		for fact := range earlier {
			if strings.HasPrefix(fact, raft.Name(id)+" ") && reasonToSend.MatchString(fact) {
				o.facts[fact] = true
			}
		}
	}

	o.observeState()
	for o.HasStepBy(end) {
		o.Step()
		for _, e := range o.Events() {
			o.observeMember(&e)
			o.observeMessage(&e)
			o.observeClient(&e)
		}
	}

	o.observeState()
}

func (o *observer) observeState() {
	for _, id := range o.MemberIDs() {
		m := o.Member(id)
		reached := 0
		for _, peer := range o.MemberIDs() {
			if o.Inspector().IsBlocked(id, peer) || o.Inspector().IsBlocked(peer, id) || o.Replica(peer) == nil || o.Member(peer).Paused {
				o.note("S%d is parted from S%d", id, peer)
			} else if slices.Contains(m.Members.Voters, peer) {
				reached++
			}
		}
		o.note("S%d reaches %d", id, reached)
		o.note("S%d follows S%d", id, m.Leader)
		o.note("S%d counts %d voters", id, len(m.Members.Voters))
		o.note("S%d has voted for S%d in %d", id, m.Vote, m.Term)
		for i := m.Commit + 1; m.Role == raft.Leader && i <= m.Last.Index; i++ {
			o.noteCopies("S%d has an uncommitted entry with %d copies", id, i)
		}
	}
}

// noteCopies notes each number of copies that a leader may know of: at most as many as there are. After a violation,
// members may have lost theirs.
func (o *observer) noteCopies(format string, leader raft.ID, i raft.Index) {
	want, _ := o.Inspector().Entry(leader, i)
	copies := 0
	o.note(format, leader, copies)
	for _, id := range o.MemberIDs() {
		got, _ := o.Inspector().Entry(id, i)
		m := o.Member(id)
		isSaved := m.Durable >= i || !m.Up || o.Config().Bug != "" // a known bug counts a copy before it is saved
		if (got == want && isSaved) || m.First > i || m.Term > want.Term || o.Violation() != nil {
			copies++
			o.note(format, leader, copies)
		}
	}
}

func (o *observer) observeMember(e *trace.Event) {
	if e.IsLandmark() && (e.Client == "" || e.Kind == trace.OpUnknown || e.Kind == trace.OpRefused) {
		o.observeState()
	}
	switch e.Kind {
	case trace.TimerFired:
		o.note("S%d times out", e.Member)
	case trace.RoleChanged:
		o.note("S%d is %v in %d", e.Member, e.Role, e.Term)
		if e.Role == raft.Leader {
			o.noteVotes(e)
		} else if e.Before == raft.Leader {
			o.note("S%d steps down in %d", e.Member, e.Term)
		}
	case trace.MemberStarted:
		o.note("S%d starts with %d and %d", e.Member, e.Term, e.Index)
	case trace.SnapshotInstalled:
		o.note("S%d installs %d", e.Member, e.Index)
	case trace.EntryApplied:
		if o.Member(e.Member).Role == raft.Leader {
			o.noteCopies("S%d applies with %d copies", e.Member, e.Index)
		}
		o.observeStore(e)
	default:
	}

	if e.Kind == trace.DiskWritten || e.Kind == trace.SnapshotInstalled {
		o.note("S%d writes", e.Member)
		for _, old := range o.logs[e.Member] {
			if now, _ := o.Inspector().Entry(e.Member, old.Index); now != old {
				put, _ := state.Put(&old)
				o.note("S%d loses %s", e.Member, put.Value)
			}
		}
		o.logs[e.Member] = state.Log(o.World, e.Member)
	}
}

func (o *observer) noteVotes(e *trace.Event) {
	voters := 1
	for _, id := range o.MemberIDs() {
		voters += min(1, o.votes[fmt.Sprint(id, e.Member, e.Term)])
	}
	o.note("S%d has %d votes in %d", e.Member, voters, e.Term)
	// Two known bugs consist in counting a vote too many.
	if strings.HasSuffix(o.Config().Bug, "-vote-counted") {
		o.note("S%d has %d votes in %d", e.Member, voters+1, e.Term)
	}
}

func (o *observer) noteCompare(r kv.TxnResponse) {
	o.note("a compare %s", map[bool]string{true: "succeeds", false: "fails"}[r.Succeeded])
}

func (o *observer) observeStore(e *trace.Event) {
	if txn, ok := e.Response.(kv.TxnResponse); ok {
		o.noteCompare(txn)
	}
	if grant, ok := e.Response.(kv.LeaseGrantResponse); ok && raftsim.OpOfTicket(e.N) >= 0 {
		o.owners[grant.ID] = raftplay.DisplayName(o.Record().Op(raftsim.OpOfTicket(e.N)).Name)
	}
	store := o.Store(e.Member)
	if revoke, ok := e.Request.(kv.LeaseRevokeRequest); ok && e.N == 0 && e.Err == nil && store != nil {
		o.note("the lease of %s expires", o.owners[revoke.ID])
		changes, _ := store.Events(max(e.Response.At(), store.Compacted()))
		for _, events := range changes {
			for _, event := range events {
				if event.Kind == kv.EventDelete {
					o.note("%s is deleted", event.KV.Key)
				}
			}
		}
	}
	o.observeQueues(e.Member)
}

func (o *observer) observeQueues(member raft.ID) {
	for _, name := range []string{"oven", "cook", "one", "m"} {
		if head, _ := cmp.Or(o.Store(member), o.CommittedStore()).Range(queue.Head(name)); len(head.KVs) > 0 {
			o.note("%s is first in %s", o.owners[head.KVs[0].Lease], name)
		}
	}
}

func (o *observer) observeMessage(e *trace.Event) {
	compareLogs := func(theirs raft.Position) {
		own := o.Member(e.Peer).Last
		if own.Index > theirs.Index {
			o.note("S%d is longer than S%d", e.Peer, e.Member)
		}
		if own.Term > theirs.Term || (own.Term == theirs.Term && own.Index > theirs.Index) {
			o.note("S%d is newer than S%d", e.Peer, e.Member)
		}
	}
	if e.Kind == trace.MessageDelivered {
		o.note("S%d hears from S%d", e.Peer, e.Member)
	}

	switch m := e.Message.(type) {
	case *raft.RequestVote:
		o.note("S%d asks for votes in %d", e.Member, m.Term)
		compareLogs(m.Last)
	case *raft.RequestPreVote:
		o.note("S%d asks for pre-votes", e.Member)
		compareLogs(m.Last)
	case *raft.RequestPreVoteReply:
		if !m.Granted {
			o.note("S%d grants S%d false", e.Member, e.Peer)
		}
	case *raft.RequestVoteReply:
		o.note("S%d grants S%d %v", e.Member, e.Peer, m.Granted)
		if m.Granted && e.Kind == trace.MessageDelivered {
			o.votes[fmt.Sprint(e.Member, e.Peer, m.Term)]++
		}
	case *raft.AppendEntriesReply:
		if !m.Success {
			o.note("S%d rejects %d", e.Member, m.Prev)
		}
	case *raft.AppendEntries:
		for i := 0; e.Kind == trace.MessageDropped && i < len(m.Entries); i++ {
			put, _ := state.Put(&m.Entries[i])
			o.note("S%d misses %s", e.Peer, put.Value)
		}
	case *raft.InstallSnapshot:
		needed := o.Member(e.Peer).Last.Index + 1
		o.note("S%d lacks %d", e.Peer, needed)
		if _, ok := o.Inspector().Entry(e.Member, needed); !ok {
			o.note("S%d lacks %d", e.Member, needed)
		}
	case *raft.ForwardProposal, *raft.ReadIndex:
		o.note("S%d sends %s to S%d", e.Member, reflect.TypeOf(m).Elem().Name(), e.Peer)
	}
}

func (o *observer) observeClient(e *trace.Event) {
	client := raftplay.DisplayName(e.Client)
	switch e.Kind {
	case trace.OpUnknown:
		o.note("%s hears nothing from S%d", client, e.Member)
	case trace.OpRefused:
		if errors.Is(e.Err, kv.ErrNoLeader) {
			o.note("S%d follows S0", e.Member)
		}
	case trace.WatchDelivered:
		for _, event := range e.WatchResponse.Events {
			o.note("%s sees %s at %d", client, event.KV.Value, event.KV.ModRevision)
		}
	default:
	}
	if e.Kind != trace.OpCompleted {
		return
	}

	switch r := e.Response.(type) {
	case kv.RangeResponse:
		o.note("%s reads %s at S%d", client, append(slices.Clip(r.KVs), kv.KeyValue{Value: "nothing"})[0].Value, e.Member)
		if r.Revision < o.CommittedStore().Revision() {
			o.note("a read is behind")
		}
	case kv.TxnResponse:
		o.noteCompare(r)
		o.observeQueues(e.Member)
	case kv.LeaseGrantResponse:
		o.note("%s is granted %d", client, r.TTL)
	}
}
