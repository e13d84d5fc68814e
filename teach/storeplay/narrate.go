package storeplay

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/figure"
	"github.com/castaway-kv/castaway/kv/move"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

// narrate describes the last move. A move can cause several steps, such as a request and then an expiry, so all
// sentences about a step are in the past tense.
func (r *Run) narrate() (headline string, paragraphs []string) {
	if r.previous == nil {
		return r.part.opening[0], r.part.opening[1:]
	}

	headline, paragraphs = r.describeMove()
	// The last headline from the lesson's own remarks wins over the generated ones.
	remarked := false
	for _, s := range r.steps {
		title, facts := r.describeStep(s)
		paragraphs = append(paragraphs, facts)

		remark := r.part.remarkOn(s)
		if remark.headline != nil {
			headline = formatText(remark.headline, s)
			remarked = true
		} else if !remarked {
			headline = title
		}
		for _, text := range remark.paragraphs {
			paragraphs = append(paragraphs, formatText(text, s))
		}
	}
	return headline, paragraphs
}

// remarkOn returns the first remark whose condition holds, or an empty one.
func (p *part) remarkOn(s *interleave.Step) remark {
	for _, r := range p.remarks {
		if r.when.Holds(s) && !isStuck(s) {
			return r
		}
	}
	return remark{}
}

// isStuck reports whether the step ended its client's program with an error that the program does not handle.
func isStuck(s *interleave.Step) bool {
	return len(s.Violations) > 0 && s.Violations[0].Rule == len(s.Before.Task.Rules)
}

// formatText fills in a lesson's text. Braces enclose expressions there, so it writes a revision's pill in brackets.
func formatText(text interleave.Text, s *interleave.Step) string {
	return strings.ReplaceAll(strings.ReplaceAll(text.Format(s), "[", "{"), "]", "}")
}

// describeMove describes the part of the last move that is not a step.
func (r *Run) describeMove() (headline string, paragraphs []string) {
	if r.last.action == wait {
		return formatSeconds(waitTime) + " have passed", r.describeLeases()
	}

	name := r.part.clientName(r.last.client)
	switch r.last.action {
	case pause:
		return name + " is paused", r.describeLeases(
			name + " is frozen, as in a long garbage collection. It sends nothing, not even keep-alives.")
	case resume:
		return name + " is running again", r.describeLeases(
			name + " continues where it stopped. Nothing tells it how long it was paused.")
	case disconnect:
		return name + " is disconnected", []string{name + "’s watch has ended. Its next step opens a new one."}
	default:
		if r.previous.paused[r.last.client] && !r.paused[r.last.client] {
			paragraphs = []string{name + " woke up and continued where it had stopped."}
		}
		return "", paragraphs
	}
}

// describeLeases appends a paragraph that says how much time each lease has left.
func (r *Run) describeLeases(paragraphs ...string) []string {
	var sentences []string
	for i := range r.state.Clients {
		if id, exists := r.state.Lease(i); exists {
			left := formatSeconds(remaining(r.state, id))
			sentences = append(sentences, fmt.Sprintf("%s’s lease has %s left.", r.part.clientName(i), left))
		}
	}

	if sentences == nil && len(r.steps) > 0 {
		return paragraphs // the expiry says enough
	}
	return append(paragraphs, cmp.Or(strings.Join(sentences, " "), "No client has a lease."))
}

// describeStep says what the store did in a step, and what the client learned.
func (r *Run) describeStep(s *interleave.Step) (headline, facts string) {
	name := r.part.clientName(s.Move.Client)
	switch {
	case isStuck(s):
		return name + " has stopped", s.Violations[0].Explain(s)
	case s.Watch != nil && (s.Err == nil || errors.Is(s.Err, kv.ErrCompacted)):
		return describeWatch(name, s)
	case s.Move.Kind == move.Expire:
		id, _ := s.Before.Lease(s.Move.Client)
		return name + "’s lease expired", fmt.Sprintf("%s’s lease expired after %s without a keep-alive. %s",
			name, formatSeconds(ttl(s.Before, id)), describeLeaseEnd(s))
	case s.Move.Kind == move.Delay:
		return name + " timed out", name + "’s request is held up in the network, so the store has not seen it yet. " +
			name + " timed out."
	}

	headline, facts = r.describeRequest(name, s)
	switch s.Move.Kind {
	case move.LoseResponse:
		return name + " timed out", facts + " The response was lost, and " + name + " timed out."
	case move.Arrive:
		return name + "’s delayed request arrived", name + "’s delayed request reached the store. " + facts
	default:
		return headline, facts
	}
}

func (r *Run) describeRequest(name string, s *interleave.Step) (headline, facts string) {
	switch response := s.Response.(type) {
	case nil:
		return name + " got an error", fmt.Sprintf("The store rejected %s’s request: “%s”.", name, formatError(s.Err))
	case kv.RangeResponse:
		return describeRead(name, s.Request.(kv.RangeRequest), response)
	case kv.TxnResponse:
		return r.describeTxn(name, s)
	case kv.CompactResponse:
		oldest := pill(s.After.Machine().Store().Compacted())
		return name + " compacted the history", fmt.Sprintf(
			"%s compacted the history at revision %s. Older revisions can no longer be read or watched.", name, oldest)
	case kv.LeaseGrantResponse:
		return name + " got a lease", fmt.Sprintf("%s got a lease with a TTL of %d s.", name, response.TTL)
	case kv.LeaseRevokeResponse:
		return name + " revoked its lease", name + " revoked its lease. " + describeLeaseEnd(s)
	case kv.LeaseKeepAliveResponse:
		if response.TTL <= 0 {
			return name + "’s keep-alive came too late", name + " sent a keep-alive, but its lease no longer existed."
		}
		return name + " renewed its lease", fmt.Sprintf("%s’s keep-alive reset its lease to %d s.", name, response.TTL)
	case kv.PutResponse, kv.DeleteRangeResponse:
		return describeWrite(name, s.Events)
	default:
		return name + " got a response", fmt.Sprintf("The store responded to %s with `%v`.", name, response)
	}
}

func describeRead(name string, request kv.RangeRequest, response kv.RangeResponse) (headline, facts string) {
	facts = fmt.Sprintf("%s read `%v`", name, request.Span)
	if request.Revision > 0 {
		facts += " as of revision " + pill(request.Revision)
	}
	switch {
	case len(response.KVs) == 0:
		return name + " found no key", facts + " and found no such key."
	case len(response.KVs) > 1:
		return name + " read several keys", fmt.Sprintf("%s and got %d keys.", facts, len(response.KVs))
	}
	pair := response.KVs[0]
	return name + " read " + formatValue(pair.Value),
		fmt.Sprintf("%s and got %s, with mod revision %s.", facts, formatValue(pair.Value), pill(pair.ModRevision))
}

func describeWrite(name string, events []kv.Event) (headline, facts string) {
	if len(events) == 0 {
		return name + " changed nothing", name + " changed nothing, so there is no new revision."
	}

	changes := make([]string, len(events))
	for i, e := range events {
		changes[i] = fmt.Sprintf("set `%s` to %s", e.KV.Key, formatValue(e.KV.Value))
		if e.Kind == kv.EventDelete {
			changes[i] = "`" + e.KV.Key + "`"
			// Consecutive deletions share one verb.
			if i == 0 || events[i-1].Kind != kv.EventDelete {
				changes[i] = "deleted " + changes[i]
			}
		}
	}

	headline = name + " " + strings.ReplaceAll(changes[0], "`", "")
	if len(events) > 1 {
		headline = fmt.Sprintf("%s changed %d keys at once", name, len(events))
	}
	return headline, fmt.Sprintf("%s %s, which created revision %s.",
		name, strings.Join(changes, " and "), pill(events[0].KV.ModRevision))
}

func describeLeaseEnd(s *interleave.Step) string {
	if len(s.Events) == 0 {
		return "No key was attached to it."
	}
	_, facts := describeWrite("The store", s.Events)
	return facts
}

// describeTxn explains the first compare that was false or, if all hold, what they found and what was written.
func (r *Run) describeTxn(name string, s *interleave.Step) (headline, facts string) {
	headline, facts = describeWrite(name, s.Events)
	var held []string
	txn := s.Request.(kv.TxnRequest)
	for _, compare := range txn.Compare {
		c := figure.Compare(s.Before.Machine().Store(), compare, r.part.task.LeaseOwner)
		if c.Holds {
			held = append(held, describeField(s, compare, c.Actual))
			continue
		}

		if len(txn.Failure) == 0 {
			facts = "So the transaction wrote nothing."
		} else if len(s.Events) == 0 {
			facts = "So the transaction ran its **else** branch and wrote nothing."
		}
		return name + "’s compare failed", r.describeMismatch(name, s, compare, c) + " " + facts
	}

	if held == nil {
		return headline, facts
	}
	subject := english.Plural(len(held), "compare was", "compares were")
	return headline, fmt.Sprintf("%s’s %s true: %s. %s", name, subject, strings.Join(held, ", and "), facts)
}

var (
	fieldNames = map[kv.Target]string{
		kv.TargetValue: "value", kv.TargetVersion: "version", kv.TargetLease: "lease",
		kv.TargetMod: "mod revision", kv.TargetCreate: "create revision",
	}
	relations = map[kv.Operator]string{
		kv.Equal: "", kv.NotEqual: "other than ", kv.Less: "less than ", kv.Greater: "greater than ",
	}
)

// lookup returns the keys of a compare before a step.
func lookup(s *interleave.Step, c kv.Compare) []kv.KeyValue {
	found, _ := s.Before.Machine().Store().Range(kv.RangeRequest{Span: c.Span()}) // the store has accepted the span
	return found.KVs
}

// describeField says what a compare found, such as "the mod revision of `n` was {7}".
func describeField(s *interleave.Step, c kv.Compare, actual figure.Value) string {
	if len(lookup(s, c)) == 0 {
		return fmt.Sprintf("`%v` did not exist", c.Span())
	}
	return fmt.Sprintf("the %s of `%v` was %s", fieldNames[c.Target], c.Span(), formatOperand(actual, ""))
}

// describeMismatch says what a false compare expected, what it found, and who had written that.
func (r *Run) describeMismatch(name string, s *interleave.Step, compare kv.Compare, c figure.Comparison) string {
	key := compare.Span()
	field := fieldNames[compare.Target]
	found := lookup(s, compare)
	text := fmt.Sprintf("%s expected the %s of `%v` to be %s%s, but ",
		name, field, key, relations[compare.Operator], formatOperand(c.Expected, " stale"))
	switch {
	case len(found) == 0:
		return text + "the key did not exist."
	case compare.Target == kv.TargetCreate && compare.Operator == kv.Equal && compare.Number == 0:
		text = fmt.Sprintf("%s expected `%v` not to exist, but its create revision was %s.",
			name, key, formatOperand(c.Actual, ""))
	default:
		text += "it was " + formatOperand(c.Actual, "") + "."
	}

	verb, revision := "changed", found[0].ModRevision
	if compare.Target == kv.TargetCreate {
		verb, revision = "created", found[0].CreateRevision
	}
	cause := r.lastStep(func(s *interleave.Step) bool {
		return len(s.Events) > 0 && s.Events[0].KV.ModRevision == revision
	})
	if cause != nil && len(found) == 1 {
		text += fmt.Sprintf(" %s had %s the key.", r.part.clientName(cause.Move.Client), verb)
	}
	return text
}

func describeWatch(name string, s *interleave.Step) (headline, facts string) {
	start := s.Watch.Start
	isOpen := s.Before.Clients[s.Move.Client].Watching
	if s.Err != nil {
		return name + "’s watch was canceled", fmt.Sprintf(
			"%s asked for the events from revision {%d stale} on, but the history had been compacted at %s.",
			name, start, pill(s.Before.Machine().Store().Compacted()))
	}

	if !isOpen {
		facts = fmt.Sprintf("%s opened a watch on `%v` from revision %s. ", name, s.Watch.Span, pill(start))
	}
	if len(s.Received) == 0 {
		return name + " is watching", facts + name + " has no new event, and waits for the next change."
	}

	events := make([]string, len(s.Received))
	for i, e := range s.Received {
		events[i] = formatValue(e.KV.Value)
		if e.Kind == kv.EventDelete {
			events[i] = "a deletion"
		}
		events[i] += " at " + pill(e.KV.ModRevision)
	}

	headline = name + " received an event"
	if len(events) > 1 {
		headline = fmt.Sprintf("%s received %d events", name, len(events))
	}
	return headline, fmt.Sprintf("%s%s: %s.", facts, headline, strings.Join(events, ", "))
}

// pill returns the markup that the page draws as a revision.
func pill(r kv.Revision) string { return fmt.Sprintf("{%d}", r) }

// formatOperand formats one side of a compare. style is "" or " stale", and applies only to a revision.
func formatOperand(v figure.Value, style string) string {
	if v.IsRevision {
		return "{" + v.Text + style + "}"
	}
	return formatValue(v.Text)
}

// formatValue quotes a value, unless it is a number.
func formatValue(value string) string {
	if value != "" && strings.Trim(value, "-0123456789") == "" {
		return value
	}
	return "“" + value + "”"
}

func formatError(err error) string {
	return strings.TrimPrefix(strings.TrimPrefix(err.Error(), "etcdserver: "), "mvcc: ")
}

func formatSeconds(d time.Duration) string { return fmt.Sprintf("%d s", d/time.Second) }
