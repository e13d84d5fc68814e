package display

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/record"
)

// FormatResult describes how op ended: with a response, a refusal or an unknown outcome.
func FormatResult(op *record.Op) string {
	switch op.Outcome {
	case linearize.Completed:
		return fmt.Sprintf("%s (revision %d)", Clip(formatResponse(op.Request, op.Response)), op.Response.At())
	case linearize.Refused:
		return fmt.Sprintf("refused, so it had no effect: %v", op.Err)
	default:
		text := fmt.Sprintf("unknown: %s.", op.Cause.Describe(raft.Name(op.Member)))
		if !kv.ReadOnly(op.Request) {
			text += " It may have happened or may still happen."
		}
		return text
	}
}

// formatResponse is like the response's String method, but does not show values that were not requested as empty.
func formatResponse(request kv.Request, response kv.Response) string {
	text := fmt.Sprint(response)
	switch r := response.(type) {
	case kv.RangeResponse:
		if read, _ := request.(kv.RangeRequest); read.KeysOnly {
			// The added space lets the pattern match the last key too.
			text = strings.TrimSpace(strings.ReplaceAll(text+" ", `="" `, " "))
		}
	case kv.TxnResponse:
		txn, _ := request.(kv.TxnRequest)
		branch := txn.Failure
		if r.Succeeded {
			branch = txn.Success
		}
		for i, inner := range lists.First(r.Responses, len(branch)) {
			text = strings.Replace(text, fmt.Sprint(inner), formatResponse(branch[i], inner), 1)
		}
	}
	return text
}
