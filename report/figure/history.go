package figure

import (
	"cmp"
	_ "embed" // for HistoryStyle
	"fmt"
	"strconv"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// HistoryStyle is the style sheet of a History, in the playground and in reports.
//
//go:embed history.css
var HistoryStyle string

// History is a schedule. Time runs down, requests come from the sides, and the revisions are in the middle.
type History struct {
	// Clients lists the clients. They take the left and the right side alternately.
	Clients []string `json:"clients,omitempty"`
	Rows    []Row    `json:"rows,omitempty"`
}

// Row is one step of a schedule.
type Row struct {
	Kind RowKind `json:"kind"`
	// Client is empty for a row without an arrow, such as a revision from before the run.
	Client string `json:"client,omitempty"`
	// Title stands above the arrow in plain words, such as "A’s lease expires".
	Title string `json:"title,omitempty"`
	// Request stands above the arrow as code.
	Request string `json:"request,omitempty"`
	// Status begins the response below the arrow: "SUCCESS", "FAILURE", "OK", "error" or "timeout".
	Status string `json:"status,omitempty"`
	// Response is the rest of the response.
	Response string `json:"response,omitempty"`
	// Tone is the tone of the status and the arrow.
	Tone Tone `json:"tone,omitempty"`
	// Revision is the revision that the step created, or 0 if it wrote nothing.
	Revision int64 `json:"revision,omitempty"`
	// Changes lists what the revision changed, such as "n = 42" or "lock deleted".
	Changes []string `json:"changes,omitempty"`
	// Note is a remark in the middle, such as "compare: 7 = 7". Without a revision, it replaces the dot or the words
	// "no new revision".
	Note string `json:"note,omitempty"`
	// Mismatch is the first compare that was false, if the transaction failed.
	Mismatch *Comparison `json:"mismatch,omitempty"`
	// ReadAt is set if a read saw a revision older than the newest.
	ReadAt int64 `json:"readAt,omitempty"`
	// Violation is set if the step violated a rule.
	Violation bool `json:"violation,omitempty"`
}

// RowKind says how a row's arrow is drawn.
type RowKind string

// The kinds of rows.
const (
	// ReadRow is a request that cannot write. Its arrow ends at a dot.
	ReadRow RowKind = "read"
	// WriteRow is a request that can write. Its arrow ends at the new revision, or at "no new revision".
	WriteRow RowKind = "write"
	// EventRow is something that no client requested, such as the expiry of a lease. Its arrow is dashed.
	EventRow RowKind = "event"
	// PendingRow is a request that has not reached the store. Its arrow ends halfway.
	PendingRow RowKind = "pending"
	// PushRow is a message from the store, such as a watch event. Its arrow points to the client.
	PushRow RowKind = "push"
)

// Comparison is a compare of a transaction, with what the store found.
type Comparison struct {
	// Subject is what was compared, such as "mod(n)".
	Subject string `json:"subject"`
	// Operator is the compare's operator: "=", "≠", "<" or ">".
	Operator string `json:"operator"`
	Expected Value  `json:"expected"`
	// Actual is "no key" for the value of a missing key, and "several" if the compare holds for several keys.
	Actual Value `json:"actual"`
	Holds  bool  `json:"holds,omitempty"`
}

// RevisionRow returns a row without a client for the events of one revision.
func RevisionRow(events []kv.Event, owners LeaseOwners) Row {
	row := Row{Kind: WriteRow}
	for _, e := range events {
		row.Revision = int64(e.KV.ModRevision)
		if e.Kind == kv.EventDelete {
			row.Changes = append(row.Changes, e.KV.Key+" deleted")
			continue
		}
		row.Changes = append(row.Changes, formatPair(e.KV))
		if e.KV.Lease != 0 {
			row.Note = owners.name(e.KV.Lease) + " lease"
		}
	}
	return row
}

// Compare evaluates one compare on a store. If a key of a range makes it false, that key becomes the subject.
func Compare(store *mvcc.Store, c kv.Compare, owners LeaseOwners) Comparison {
	found, _ := store.Range(kv.RangeRequest{Span: c.Span()})
	f := c.Explain(found.KVs)
	if f.Failed {
		return Mismatch(f, owners)
	}

	actual := side(c.Target, c.Target.Number(f.Pair), f.Pair.Value, owners)
	if len(found.KVs) > 1 {
		actual = Value{Text: "several"}
	}
	return Comparison{
		Subject:  fmt.Sprintf("%v(%v)", c.Target, c.Span()),
		Operator: formatOperator(c.Operator),
		Expected: side(c.Target, c.Number, c.Value, owners),
		Actual:   actual,
		Holds:    true,
	}
}

// Mismatch is like Compare, for a compare that is known to be false.
func Mismatch(f kv.Finding, owners LeaseOwners) Comparison {
	subject := kv.Span{Key: f.Pair.Key}
	actual := side(f.Target, f.Target.Number(f.Pair), f.Pair.Value, owners)
	if f.Cause == kv.Missing {
		subject = f.Span()
		if f.Target == kv.TargetValue {
			actual = Value{Text: "no key"}
		}
	}

	return Comparison{
		Subject: fmt.Sprintf("%v(%v)", f.Target, subject), Operator: formatOperator(f.Operator),
		Expected: side(f.Target, f.Number, f.Value, owners), Actual: actual,
	}
}

// side returns one side of a compare: the value if values are compared, and otherwise the number.
func side(target kv.Target, number int64, value string, owners LeaseOwners) Value {
	switch target {
	case kv.TargetValue:
		return Value{Text: formatValue(value)}
	case kv.TargetLease:
		return Value{Text: cmp.Or(owners.name(kv.LeaseID(number)), "0")}
	default:
		return Value{Text: strconv.FormatInt(number, 10), IsRevision: target != kv.TargetVersion}
	}
}

// Revision returns a revision as a Value.
func Revision(r kv.Revision) Value {
	return Value{Text: strconv.FormatInt(int64(r), 10), IsRevision: true}
}
