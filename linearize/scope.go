package linearize

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
)

// validateRequest returns an error for requests that the specification does not cover: alarms and, if valuesOnly is set,
// requests that depend on revisions.
func validateRequest(r kv.Request, valuesOnly bool) error {
	switch r := r.(type) {
	case nil:
		return fmt.Errorf("it has no request")
	case kv.RangeRequest:
		if valuesOnly && (r.Revision > 0 || HasRevisionBounds(&r) || r.Target != kv.SortByKey && r.Target != kv.SortByValue) {
			return fmt.Errorf("%q contains a revision, which can't be judged by values alone", r)
		}
	case kv.PutRequest, kv.DeleteRangeRequest, kv.CompactRequest,
		kv.LeaseGrantRequest, kv.LeaseRevokeRequest, kv.LeaseKeepAliveRequest, kv.LeaseTimeToLiveRequest, kv.LeaseListRequest:
	case kv.TxnRequest:
		return validateTxnRequest(r, valuesOnly)
	case kv.AlarmRequest:
		return fmt.Errorf("%q can't be judged: only requests on keys and leases can", r)
	default:
		return fmt.Errorf("request of type %T: use one of kv's request types, by value", r)
	}
	return nil
}

func validateTxnRequest(r kv.TxnRequest, valuesOnly bool) error {
	if valuesOnly {
		for _, c := range r.Compare {
			byNumber := c.Target == kv.TargetCreate || c.Target == kv.TargetMod || c.Target == kv.TargetVersion
			if byNumber && c.Number != 0 {
				return fmt.Errorf("%q compares a revision or version, which can't be judged by values alone: only 0 is allowed, for a missing key", r)
			}
		}
	}
	for _, branch := range [][]kv.Request{r.Success, r.Failure} {
		for i, op := range branch {
			if op == nil {
				continue // the store refuses it
			}
			if err := validateRequest(op, valuesOnly); err != nil {
				return fmt.Errorf("in operation %d of a transaction: %w", i, err)
			}
		}
	}
	return nil
}
