package kvcheck

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Sequential checks a store that executes one request at a time against the specification. Unlike Check, it also
// verifies the errors of requests on keys.
type Sequential struct{ store *spec.Store }

// NewSequential returns a checker for an empty store.
func NewSequential() Sequential { return Sequential{spec.New(spec.Options{KeepPast: true})} }

// Step checks the store's next request on keys or leases, r, and returns an error if the store couldn't have returned
// response or failure. Failed lease requests are ignored, and an expiry must be passed as a revocation. Don't use the
// checker again after an error.
func (s Sequential) Step(r kv.Request, response kv.Response, failure error) error {
	if spec.IsLeaseRequest(r) {
		if failure == nil && !s.store.ApplyLease(r, response) {
			return fmt.Errorf("the specification does not allow the response %v", response)
		}
		return nil
	}

	// want is nil if the request must succeed, and then errors.Is requires failure to be nil too.
	switch want := s.store.Apply(r); {
	case !errors.Is(failure, want):
		return fmt.Errorf("the error is %q, but the specification's is %q", fmt.Sprint(failure), fmt.Sprint(want))
	case want == nil && !s.store.Matches(r, response):
		return fmt.Errorf("the response is %v, but the specification's is %v", response, s.store.Response(r))
	}
	return nil
}
