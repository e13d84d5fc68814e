package simserver

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// newView returns the view of a member that reaches all voters, of which those in started have joined.
func newView(voters []raft.ID, started ...raft.ID) memberView {
	v := memberView{directory{}, raft.Configuration{Voters: voters}, func(raft.ID, unit.Time) bool { return true }}
	for _, id := range started {
		v.Entry(id).Published = true
	}
	return v
}

func TestMembersThatNeverStartedDoNotCount(t *testing.T) {
	v := newView([]raft.ID{1, 2, 3}, 1, 2)
	for name, test := range map[string]struct{ got, want error }{
		"add a voter":           {v.MayAdd(false), replica.ErrNoVoter},
		"add a learner":         {v.MayAdd(true), nil},
		"remove a started one":  {v.MayRemove(2), replica.ErrNoVoter},
		"remove the unstarted":  {v.MayRemove(3), nil},
		"grow a cluster of one": {newView([]raft.ID{1}, 1).MayAdd(false), nil},
	} {
		if !errors.Is(test.got, test.want) {
			t.Errorf("%s: error = %v, want %v", name, test.got, test.want)
		}
	}

	if list := v.Describe(v.Config); list[1].Name != "S2" || list[2].Name != "" || list[2].ClientURLs != nil {
		t.Errorf("members = %v", list)
	}
}

func TestAdditionsInProgressCount(t *testing.T) {
	v := newView([]raft.ID{1}, 1)
	for want := raft.ID(2); want <= action.MaxMembers; want++ {
		if id, _, err := v.Add(1, []string{fmt.Sprint(want)}, false); id != want || err != nil {
			t.Fatalf("Add = %d, %v, want %d", id, err, want)
		}
	}
	if _, _, err := v.Add(1, []string{"one more"}, false); err == nil || !strings.Contains(err.Error(), "at most 9") {
		t.Errorf("error = %v", err)
	}
}
