package kvcheck_test

import (
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
)

func TestSequential(t *testing.T) {
	put := kv.PutRequest{Key: "k"}
	grant := kv.LeaseGrantRequest{ID: 1, TTL: 5}
	for _, c := range []struct {
		request  kv.Request
		response kv.Response
		failure  error
		isValid  bool
	}{
		{put, kv.PutResponse{Revision: 2}, nil, true},
		{put, kv.PutResponse{Revision: 3}, nil, false},
		{put, nil, kv.ErrEmptyKey, false},
		{kv.PutRequest{}, nil, kv.ErrEmptyKey, true},
		{kv.PutRequest{}, nil, kv.ErrKeyNotFound, false},
		{kv.PutRequest{}, kv.PutResponse{}, nil, false},
		{grant, kv.LeaseGrantResponse{Revision: 1, ID: 1, TTL: 5}, nil, true},
		{grant, kv.LeaseGrantResponse{Revision: 1, ID: 2, TTL: 5}, nil, false},
		{kv.LeaseRevokeRequest{ID: 1}, nil, kv.ErrLeaseNotFound, true},
	} {
		if err := kvcheck.NewSequential().Step(c.request, c.response, c.failure); (err == nil) != c.isValid {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
