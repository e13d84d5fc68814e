package linearize

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// immutableStore is the specification as tests use it: a state that never changes, by the
// requests that led to it.
type immutableStore struct{ requests []kv.Request }

func newImmutableStore() *immutableStore { return &immutableStore{} }

// build returns a store in the state.
func (s *immutableStore) build() *Store {
	st := newStore()
	st.keepPast, st.digesting, st.journaling = true, true, true
	for _, r := range s.requests {
		st.Apply(r) //nolint:errcheck // as it was
	}
	return st
}

func (s *immutableStore) Revision() kv.Revision { return s.build().revision }

func (s *immutableStore) Apply(r kv.Request) (*immutableStore, kv.Response, error) {
	st := s.build()
	if err := st.Apply(r); err != nil {
		return s, nil, err
	}
	return &immutableStore{append(slices.Clone(s.requests), r)}, st.out.response(r), nil
}

// equal reports whether two answers to a request look alike to a client, headers included.
func equal(r kv.Request, a, b kv.Response) bool {
	var out responseBuffer
	out.fill(a)
	return out.matches(r, b, matchOptions{})
}

// fill makes an answer of a response.
func (a *responseBuffer) fill(resp kv.Response) {
	a.revision = resp.At()
	switch resp := resp.(type) {
	case kv.RangeResponse:
		a.kvs, a.count, a.more = resp.KVs, resp.Count, resp.More
	case kv.PutResponse:
		if resp.PrevKV != nil {
			a.prev, a.hasPrev = *resp.PrevKV, true
		}
	case kv.DeleteRangeResponse:
		a.kvs, a.count = resp.PrevKVs, resp.Deleted
	case kv.TxnResponse:
		a.succeeded = resp.Succeeded
		for _, inner := range resp.Responses {
			a.appendInner().fill(inner)
		}
	}
}
