package exercises

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

// messagesOf returns the labels of a step's two arrows. Either may be nil.
func messagesOf(step *interleave.Step) (request, response *Message) {
	switch kind := step.Move.Kind; {
	case step.Watch != nil:
		return &Message{Text: "listen " + formatWatchStart(step.Watch.Start)}, responseOf(step)
	case step.Request == nil || kind == interleave.Expire || kind == interleave.Delay:
		return nil, nil
	case kind == interleave.LoseRequest:
		return &Message{Text: formatRequest(step.Request), IsLost: true}, nil
	default:
		response = responseOf(step)
		response.IsLost = kind != interleave.Serve // nobody waits for the response to a late request
		return &Message{Text: formatRequest(step.Request)}, response
	}
}

// responseOf returns what the store has responded in a step.
func responseOf(step *interleave.Step) *Message {
	read, isRead := step.Response.(kv.RangeResponse)
	switch {
	case step.Err != nil:
		return &Message{Text: "error", Tone: "warn"}
	case step.Failed():
		return &Message{Text: "no", Tone: "warn"}
	case isRead:
		return &Message{Text: formatRead(read)}
	default:
		return &Message{Text: "OK", Tone: "good"}
	}
}

// formatRequest returns a request in the few words that fit on an arrow, such as "write 4 if 3".
func formatRequest(request kv.Request) string {
	switch r := request.(type) {
	case kv.RangeRequest:
		return r.Key + "?"
	case kv.PutRequest:
		return "write " + formatValue(r.Value)
	case kv.DeleteRangeRequest:
		return "delete"
	case kv.CompactRequest:
		return "clear history"
	case kv.TxnRequest:
		if len(r.Success) == 0 && len(r.Compare) > 0 {
			return "compare"
		}

		text := "nothing"
		if len(r.Success) > 0 {
			text = formatRequest(r.Success[0])
		}
		if len(r.Success) > 1 {
			text += " etc."
		}
		return text + formatCondition(r.Compare)
	}
	return figure.FormatRequest(request, nil)
}

func formatCondition(compares []kv.Compare) string {
	if len(compares) == 0 {
		return ""
	}
	switch c := compares[0]; {
	case len(compares) > 1:
		return fmt.Sprintf(", %d checks", len(compares))
	case c.Operator != kv.Equal || c.Target == kv.TargetLease:
		return " if …"
	case c.Target != kv.TargetValue && c.Number == 0:
		return " if none"
	default:
		return " if " + formatField(c.Target, c.Number, c.Value)
	}
}

// formatField returns one side of a compare: the value, or else the number.
func formatField(target kv.Target, number int64, value string) string {
	switch target {
	case kv.TargetValue:
		return formatValue(value)
	case kv.TargetVersion:
		return fmt.Sprint(number, "×")
	case kv.TargetLease:
		return kv.LeaseID(number).String()
	default:
		return fmt.Sprint("#", number)
	}
}

func formatValue(value string) string { return cmp.Or(value, "“”") }

func formatRead(r kv.RangeResponse) string {
	var values []string
	for _, pair := range r.KVs {
		values = append(values, formatValue(pair.Value))
	}
	return cmp.Or(strings.Join(values, ", "), "nothing")
}

func formatEvents(events []kv.Event) string {
	var values []string
	for _, e := range events {
		if e.Kind == kv.EventDelete {
			values = append(values, "deleted")
		} else {
			values = append(values, formatValue(e.KV.Value))
		}
	}
	return strings.Join(values, ", ")
}

func formatWatchStart(start kv.Revision) string {
	if start == 0 {
		return "from now on"
	}
	return fmt.Sprintf("from #%d on", start)
}
