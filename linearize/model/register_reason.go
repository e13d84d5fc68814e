package model

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// registerOp is an operation on a register, prepared for explaining a violation.
type registerOp struct {
	linearize.Access
	index  int
	client string
	// ret is MaxInt64 if the outcome is unknown.
	call, ret int64
}

// registerReason says in plain words why one of the responses in core is impossible. It returns "" if the model is not
// a register, or if that takes a longer argument. It relies only on the history, not on the checker's algorithm.
func (p *prepared[S, I, O]) registerReason(core []int, opts linearize.Options) string {
	if p.model.Access == nil || len(core) == 0 {
		return ""
	}

	var listed, others []registerOp
	for i, e := range p.ops {
		op := registerOp{
			p.model.Access(e.Input, &e.Output), i, format.Client(e.Client, opts.ClientName), e.Call, e.Return,
		}
		if _, err := strconv.Atoi(op.client); err == nil {
			op.client = "client " + op.client
		}

		switch {
		case e.Outcome == linearize.Refused || p.entries[i].Key != p.entries[core[0]].Key:
		case e.Outcome == linearize.Unknown:
			op.Access = p.model.Access(e.Input, nil)
			op.ret = math.MaxInt64
			others = append(others, op)
		case slices.Contains(core, i):
			listed = append(listed, op)
		default:
			others = append(others, op)
		}
	}

	// Prefer to name the operations that the report lists, and then recent ones.
	slices.Reverse(others)
	all := slices.Concat(listed, others)
	for _, op := range listed {
		if reason := op.refute(p.model.InitialState(p.ops[op.index].Input), all); reason != "" {
			return reason
		}
	}
	return ""
}

// refute returns why op can't have found what its response says, or "". all holds the operations on its register.
//
// A source of op is a write, or the initial value, that would explain its response. If op has no source, that is the
// reason. Otherwise, refute looks for one other operation that rules out all sources, in one of three ways. In these
// examples, the register starts as 0, and time runs to the right.
//
// Case 1: all sources had returned before other began, and other had returned before op began.
//
//	A: |-write 1-|  |-write 2 (other)-|
//	B:                                   |-read 1 (op)-|
//
// Case 2: the only source may still be in flight, but it was seen before other took effect, and can't happen twice.
//
//	A: |-write 1------------------------------------------|
//	B:   |-read 1-|  |-write 2 (other)-|  |-read 1 (op)-|
//
// Case 3: two swaps have replaced the same value, and no source can have restored it between them.
//
//	A: |-swap 0 to 1 (other)-|
//	B:        |-swap 0 to 2 (op)-|
func (op registerOp) refute(initial any, all []registerOp) string {
	if !op.Reads && !op.Mismatch {
		return ""
	}

	value := formatValue(op.Read)
	claim := op.String() + " succeeded"
	needed := value
	if op.Mismatch {
		claim = op.String() + " failed"
		needed = "anything but " + value
	} else if !op.Writes {
		claim = op.client + " read " + value
	}

	sources, writtenBy, seenBy := op.sources(initial, all)
	if sources == 0 {
		return fmt.Sprintf("%s, but the value started as %s, and no other operation could have written %s by then "+
			"(operation %d)", claim, formatValue(initial), needed, op.index)
	}
	hasOneSource := sources == 1 && op.Reads

	for _, other := range all {
		missed := other.ret < op.call && other.rulesOut(op)
		// A swap that returns later than op may have sources that were not counted.
		rival := other.index != op.index && other.ret <= op.ret && other.replaces(op.Read) && op.replaces(op.Read)

		asked := "asked"
		if other.client == op.client {
			asked = "asked again"
		}

		var reason string
		switch {
		case missed && writtenBy < other.call: // case 1
			reason = fmt.Sprintf("%s before %s %s, yet %s, and nobody could have written %s in between",
				other.formatPast(), op.client, asked, claim, needed)
		case missed && hasOneSource && (seenBy < other.call || other.replaces(op.Read)): // case 2
			reason = fmt.Sprintf("%s before %s %s, yet %s, and the only write that could bring %s back had "+
				"already been seen", other.formatPast(), op.client, asked, claim, value)
		case rival && (hasOneSource || writtenBy < min(op.call, other.call)): // case 3
			reason = fmt.Sprintf("%v and %v both succeeded, but whichever went second can't have found %s",
				other, op, value)
		default:
			continue
		}
		return fmt.Sprintf("%s (operations %d and %d)", reason, other.index, op.index)
	}
	return ""
}

// sources counts the writes that op may have seen, including the initial value. The last of them returned at writtenBy.
// seenBy is the first return of an operation that found op.Read.
func (op registerOp) sources(initial any, all []registerOp) (count int, writtenBy, seenBy int64) {
	if _, unknown := initial.(unknownValue); unknown || op.accepts(initial) {
		count++
	}

	writtenBy, seenBy = math.MinInt64, math.MaxInt64
	for _, other := range all {
		if other.index != op.index && other.call <= op.ret && other.Writes && op.accepts(other.Written) {
			count++
			writtenBy = max(writtenBy, other.ret)
		}
		if other.Reads && other.Read == op.Read {
			seenBy = min(seenBy, other.ret)
		}
	}
	return count, writtenBy, seenBy
}

// accepts reports whether the response of op, a read or a swap, is right if the register holds value.
func (op registerOp) accepts(value any) bool { return (value == op.Read) != op.Mismatch }

// replaces reports whether op is a swap from value to another one.
func (op registerOp) replaces(value any) bool {
	return op.Reads && op.Writes && op.Read == value && op.Written != value
}

// rulesOut reports whether the response of next is wrong directly after op.
func (op registerOp) rulesOut(next registerOp) bool {
	switch {
	case op.Writes:
		return !next.accepts(op.Written)
	case op.Reads:
		return !next.accepts(op.Read)
	}
	return next.Reads && next.Read == op.Read
}

// String names a write or a swap.
func (op registerOp) String() string {
	switch {
	case op.Mismatch:
		return op.client + "'s swap from " + formatValue(op.Read)
	case op.Reads:
		return op.client + "'s swap from " + formatValue(op.Read) + " to " + formatValue(op.Written)
	}
	return op.client + "'s write of " + formatValue(op.Written)
}

// formatPast says that op had returned.
func (op registerOp) formatPast() string {
	switch {
	case op.Mismatch:
		return op.String() + " had found another value"
	case op.Writes:
		return op.String() + " had finished"
	}
	return op.client + " had already read " + formatValue(op.Read)
}

// formatValue quotes a string only if it could be mistaken for another value, or for a part of the sentence.
func formatValue(v any) string {
	text := history.Text(v)
	if slices.Contains([]string{"", "nil", "true", "false"}, text) || strings.ContainsAny(text, " \n[{") {
		return formatElement(v)
	}
	return text
}
