package scenario

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// parseSnapshotAction reads `save NAME MEMBER` or `restore NAME MEMBER… [bump N]`.
func parseSnapshotAction(r *reader) (action.Action, error) {
	what, err := r.choice("snapshot action", "save", "restore")
	if err != nil {
		return nil, err
	}
	name, err := r.text("the name of a snapshot")
	if err != nil {
		return nil, err
	}
	if what == "save" {
		member, err := r.member()
		return action.SaveSnapshot{Name: name, Member: member}, err
	}
	a := action.RestoreSnapshot{Name: name}
	if a.Members, err = r.members("bump"); err == nil && r.take("bump") {
		a.Bump, err = value(r, "a revision increment", func(text string) (kv.Revision, error) {
			n, err := parseNumber(text, 1, action.MaxBump)
			return kv.Revision(n), err
		})
	}
	return a, err
}
