package clients

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// formatViolation describes in one sentence why the response of badOp is not linearizable. cause is the mistake or nil,
// and affectedOp is the operation that it hit, such as a write that was applied twice.
func formatViolation(cause *trace.Mistake, affectedOp, badOp *Operation, conflicting []*Operation) string {
	name := Name(badOp.Client)
	if badOp.Kind == Get {
		if cause == appliedTwice && affectedOp.Kind == Append {
			return fmt.Sprintf("Client %s has read %s, and %s is there twice. Client %s has appended it once.",
				name, badOp.Key, formatValue(affectedOp.Value), Name(affectedOp.Client))
		}
		if affectedOp.Key != badOp.Key {
			return fmt.Sprintf("Client %s has read %s, and got what was written to %s.",
				name, badOp.Key, affectedOp.Key)
		}
		for _, o := range slices.Backward(conflicting) {
			earlierWrite := o.Kind != Get && o.Outcome == Completed && o.Return < badOp.Call
			if earlierWrite && !strings.Contains(badOp.Response.Value, o.Value) {
				return fmt.Sprintf("Client %s has read %s without %s, which client %s had already written.",
					name, badOp.Key, formatValue(o.Value), Name(o.Client))
			}
		}
		for _, o := range conflicting {
			earlierRead := o.Kind == Get && o.Return < badOp.Call
			if cause == readsWithoutLog && earlierRead && o.Response != badOp.Response {
				return fmt.Sprintf("Client %s has read an older value of %s than client %s before.",
					name, badOp.Key, Name(o.Client))
			}
		}
	}
	return fmt.Sprintf("Client %s got a response that no order of all operations explains: %v: %s.",
		name, badOp, badOp.formatResult())
}

// operationStep describes o and its response, if any, as one line of a failure's explanation.
func operationStep(o *Operation) trace.Step {
	if o.Outcome != Completed {
		text := fmt.Sprintf("client %s begins: %v", Name(o.Client), o)
		return trace.Step{At: o.Call, Member: -1, Kind: trace.ClientCall, Text: text}
	}
	text := fmt.Sprintf("responds to client %s, which called at %.4f s: %v: %s",
		Name(o.Client), o.Call.Seconds(), o, o.formatResult())
	if o.Attempts > 1 {
		text += fmt.Sprintf(" (sent %d times)", o.Attempts)
	}
	return trace.Step{At: o.Return, Member: o.Member, Kind: trace.ClientResponse, Text: text}
}
