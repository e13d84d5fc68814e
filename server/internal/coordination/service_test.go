package coordination

import (
	"context"
	"errors"
	"testing"

	"google.golang.org/grpc"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/backend"
)

// observer is the stream of an Observe call. It ends the call after one response.
type observer struct {
	grpc.ServerStream
	response *LeaderResponse
}

var errObserved = errors.New("the observer has a response")

func (*observer) Context() context.Context { return context.Background() }

func (o *observer) Send(response *LeaderResponse) error {
	o.response = response
	return errObserved
}

// Any number of responses can wait for their clients, so they must not have copies of the leader's key and value.
func TestResponsesShareLeader(t *testing.T) {
	node, err := server.Open(server.Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close() //nolint:errcheck // it has no files
	ctx := t.Context()
	s := NewService(t.Context(), backend.Of(node), node.Do)
	if _, err := node.Do(ctx, kv.PutRequest{Key: "e/1", Value: "value"}); err != nil {
		t.Fatal(err)
	}

	current, err := s.Leader(ctx, &LeaderRequest{Name: []byte("e")})
	if err != nil {
		t.Fatal(err)
	}

	var o observer
	if err := s.Observe(&LeaderRequest{Name: []byte("e")}, &o); !errors.Is(err, errObserved) {
		t.Fatal(err)
	}

	a := current.Kv
	b := o.response.Kv
	if string(a.Value) != "value" || &a.Key[0] != &b.Key[0] || &a.Value[0] != &b.Value[0] {
		t.Errorf("the responses %v and %v do not share their memory", a, b)
	}
}
