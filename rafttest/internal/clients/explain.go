package clients

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// formatViolation describes in one sentence why the response of the operation violating is not linearizable. cause and
// affected are the results of diagnose.
func formatViolation(cause Cause, affected, violating *Operation, conflicting []*Operation) string {
	name := Name(violating.Client)
	if violating.Kind == Get {
		if (cause == appliedTwice || cause == sessionsNotInSnapshot) && affected.Kind == Append {
			return fmt.Sprintf("Client %s has read %s, and %s is there twice. Client %s has appended it once.",
				name, violating.Key, formatValue(affected.Value), Name(affected.Client))
		}
		if cause == resultOfOtherEntry && affected.Key != violating.Key {
			return fmt.Sprintf("Client %s has read %s, and got what was written to %s.",
				name, violating.Key, affected.Key)
		}
		for _, o := range slices.Backward(conflicting) {
			earlierWrite := o.Kind != Get && o.Outcome == Completed && o.Return < violating.Call
			if earlierWrite && !strings.Contains(violating.Response.Value, o.Value) {
				return fmt.Sprintf("Client %s has read %s without %s, which client %s had already written.",
					name, violating.Key, formatValue(o.Value), Name(o.Client))
			}
		}
		for _, o := range conflicting {
			if cause == readsWithoutLog && o.Kind == Get && o.Return < violating.Call &&
				o.Response != violating.Response {
				return fmt.Sprintf("Client %s has read an older value of %s than client %s before.",
					name, violating.Key, Name(o.Client))
			}
		}
	}
	return fmt.Sprintf("Client %s got a response that no order of all operations explains: %v: %s.",
		name, violating, violating.FormatResult())
}

// operationStep describes o and its response, if any, as one line of a failure's explanation.
func operationStep(o *Operation) trace.Step {
	if o.Outcome != Completed {
		return trace.Step{At: o.Call, Member: -1, Text: fmt.Sprintf("client %s begins: %v", Name(o.Client), o)}
	}
	text := fmt.Sprintf("responds to client %s, which called at %.4f s: %v: %s",
		Name(o.Client), o.Call.Seconds(), o, o.FormatResult())
	if o.Attempts > 1 {
		text += fmt.Sprintf(" (sent %d times)", o.Attempts)
	}
	return trace.Step{At: o.Return, Member: o.Member, Text: text}
}
