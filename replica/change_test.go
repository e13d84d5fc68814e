package replica

import (
	"errors"
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
)

func TestChangeTarget(t *testing.T) {
	three := raft.Configuration{Voters: []raft.ID{1, 2, 3}}
	spare := raft.Configuration{Voters: []raft.ID{1, 2, 3}, Learners: []raft.ID{4}}
	waiting := raft.Configuration{
		Voters: []raft.ID{1, 2, 3}, Learners: []raft.ID{4, 5}, Promoting: []raft.ID{4, 5}, Removing: []raft.ID{1, 2},
	}
	joint := raft.Configuration{Voters: []raft.ID{3, 4, 5}, Outgoing: []raft.ID{1, 2, 3}}
	for _, x := range []struct {
		from   raft.Configuration
		change Change
		want   string
		err    error
	}{
		{three, Change{Add: []raft.ID{4}}, "voters [1 2 3] learners [4] promoting [4]", nil},
		{three, Change{AddVoter: []raft.ID{4}}, "voters [1 2 3 4]", nil},
		{three, Change{AddVoter: []raft.ID{4}, Remove: []raft.ID{1}}, "voters [2 3 4]", nil},
		{three, Change{AddVoter: []raft.ID{3}}, "", ErrMemberExists},
		{three, Change{AddLearner: []raft.ID{4}}, "voters [1 2 3] learners [4]", nil},
		{three, Change{Remove: []raft.ID{2}}, "voters [1 3]", nil},
		{
			three,
			Change{Add: []raft.ID{6, 5, 4}, Remove: []raft.ID{3, 2, 1}},
			"voters [1 2 3] learners [4 5 6] promoting [4 5 6] removing [1 2 3]", nil,
		},
		{three, Change{Add: []raft.ID{3}}, "", ErrMemberExists},
		{three, Change{Remove: []raft.ID{4}}, "", kv.ErrMemberNotFound},
		{three, Change{Promote: []raft.ID{1}}, "", kv.ErrMemberNotLearner},
		{three, Change{AddLearner: []raft.ID{4}, Remove: []raft.ID{1, 2, 3}}, "", ErrNoVoter},
		{spare, Change{Promote: []raft.ID{4}, Remove: []raft.ID{3}}, "voters [1 2 3] learners [4] promoting [4] removing [3]", nil},
		{spare, Change{Remove: []raft.ID{3, 4}}, "voters [1 2]", nil},
		{joint, Change{Remove: []raft.ID{3}}, "", ErrChangePending},
		{waiting, Change{Add: []raft.ID{6}}, "", ErrChangePending},
		{waiting, Change{Remove: []raft.ID{1}}, "", ErrChangePending},
		{waiting, Change{Remove: []raft.ID{5}}, "voters [1 2 3] learners [4]", nil},
		{waiting, Change{Promote: []raft.ID{4}, Remove: []raft.ID{1, 5}}, "voters [1 2 3] learners [4] promoting [4] removing [1]", nil},
	} {
		got, err := x.change.Target(x.from)
		wrongResult := err == nil && fmt.Sprint(got) != x.want
		if !errors.Is(err, x.err) || wrongResult {
			t.Errorf("%+v of %v: got %v, %v; want %s, %v", x.change, x.from, got, err, x.want, x.err)
		}
		if err == nil && got.Validate() != nil {
			t.Errorf("%+v of %v: %v", x.change, x.from, got.Validate())
		}
	}
}
