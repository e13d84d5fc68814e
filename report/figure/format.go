package figure

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
)

// FormatRequest returns a request in the figures' short form, such as "if mod(n) = 7 then put n 42". It omits a
// transaction's else branch unless that branch writes, because the response shows what it read.
func FormatRequest(request kv.Request, owners LeaseOwners) string {
	switch r := request.(type) {
	case kv.PutRequest:
		// Format the put without the lease's ID, and name the lease by its owner instead.
		lease := r.Lease
		r.Lease = 0
		if lease != 0 {
			return r.String() + " --lease=" + owners.word(lease)
		}
	case kv.LeaseGrantRequest:
		return fmt.Sprint("lease grant ", r.TTL)
	case kv.LeaseKeepAliveRequest:
		return "lease keep-alive " + owners.word(r.ID)
	case kv.LeaseRevokeRequest:
		return "lease revoke " + owners.word(r.ID)
	case kv.TxnRequest:
		return formatTxn(r, owners)
	}
	return request.String()
}

func formatTxn(r kv.TxnRequest, owners LeaseOwners) string {
	text := formatBranch(r.Success, owners)
	if len(r.Compare) == 0 {
		return text
	}

	compares := make([]string, len(r.Compare))
	for i, c := range r.Compare {
		expected := side(c.Target, c.Number, c.Value, owners).Text
		compares[i] = fmt.Sprintf("%v(%v) %s %s", c.Target, c.Span(), formatOperator(c.Operator), expected)
	}

	text = "if " + strings.Join(compares, " and ") + " then " + text
	if !kv.ReadOnly(kv.TxnRequest{Failure: r.Failure}) {
		text += " else " + formatBranch(r.Failure, owners)
	}
	return text
}

func formatBranch(requests []kv.Request, owners LeaseOwners) string {
	var texts []string
	for _, r := range requests {
		texts = append(texts, FormatRequest(r, owners))
	}
	return cmp.Or(strings.Join(texts, "; "), "nothing")
}

// FormatResponse returns the Status, Response and Tone of a Row.
func FormatResponse(response kv.Response) (status, text string, tone Tone) {
	switch r := response.(type) {
	case kv.RangeResponse:
		return "", formatRange(r), Muted
	case kv.PutResponse:
		return "OK", "", ""
	case kv.LeaseGrantResponse:
		return "", strings.TrimPrefix(r.String(), "lease "+r.ID.String()+" "), ""
	case kv.LeaseKeepAliveResponse:
		return "", strings.TrimPrefix(r.String(), "lease "+r.ID.String()+" "), ""
	case kv.TxnResponse:
		var reads []string
		for _, inner := range r.Responses {
			if read, ok := inner.(kv.RangeResponse); ok {
				reads = append(reads, formatRange(read))
			}
		}
		if r.Succeeded {
			return "SUCCESS", strings.Join(reads, "; "), Good
		}
		return "FAILURE", strings.Join(reads, "; "), Stale
	}
	return "", response.String(), ""
}

// FormatEvents returns the events of a watch, such as "n = 42 at revision 7".
func FormatEvents(events []kv.Event) string {
	var texts []string
	for _, e := range events {
		change := RevisionRow([]kv.Event{e}, nil).Changes[0]
		texts = append(texts, fmt.Sprintf("%s at revision %d", change, e.KV.ModRevision))
	}
	return strings.Join(texts, "; ")
}

func formatRange(r kv.RangeResponse) string {
	switch {
	case r.Count == 0:
		return "no such key"
	case len(r.KVs) == 0:
		return fmt.Sprintf("count %d, without keys", r.Count)
	case len(r.KVs) == 1:
		return fmt.Sprintf("%s, mod revision %d", formatPair(r.KVs[0]), r.KVs[0].ModRevision)
	}

	pairs := lists.Map(r.KVs, formatPair)
	return strings.Join(pairs, ", ")
}

func formatPair(pair kv.KeyValue) string { return pair.Key + " = " + formatValue(pair.Value) }

func formatValue(value string) string { return cmp.Or(value, `""`) }

func formatOperator(o kv.Operator) string {
	if o == kv.NotEqual {
		return "≠"
	}
	return o.String()
}
