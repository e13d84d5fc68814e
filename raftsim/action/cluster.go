package action

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
	"github.com/castaway-kv/castaway/replica"
)

// Reconfigure changes the membership of the running cluster; see replica.Change. A simulated operator performs one
// change at a time, retrying the request until the leader accepts it.
type Reconfigure struct {
	// Add lists new members that join as learners with empty disks and are promoted to voters once they catch up.
	Add []Target
	// AddVoter lists new members that join directly as voters, as with `etcdctl member add`.
	AddVoter []Target
	// AddLearner lists new members that remain learners until they are promoted.
	AddLearner []Target
	// Promote lists existing learners to promote to voters once they catch up.
	Promote []Target
	// Remove lists members to remove.
	Remove []Target
	// NotStarted adds the new members without starting their processes. A later Restart action starts them.
	NotStarted bool
}

// NewMembers returns all members that the change adds, as voters or as learners.
func (a Reconfigure) NewMembers() []Target { return slices.Concat(a.Add, a.AddVoter, a.AddLearner) }

// Change returns the request for the leader. a must name its members by ID, not as Leader.
func (a Reconfigure) Change() replica.Change {
	return replica.Change{
		Add:        toIDs(a.Add),
		AddVoter:   toIDs(a.AddVoter),
		AddLearner: toIDs(a.AddLearner),
		Promote:    toIDs(a.Promote),
		Remove:     toIDs(a.Remove),
	}
}

// toIDs converts targets to member IDs. list must not contain Leader.
func toIDs(list []Target) (ids []raft.ID) {
	for _, t := range list {
		ids = append(ids, raft.ID(t))
	}
	return ids
}

func (a Reconfigure) String() string {
	var words []string
	for _, part := range []struct {
		word string
		list []Target
	}{
		{"add", a.Add},
		{"add-voter", a.AddVoter},
		{"add-learner", a.AddLearner},
		{"promote", a.Promote},
		{"remove", a.Remove},
	} {
		if len(part.list) > 0 {
			words = append(words, part.word+" "+FormatTargets(part.list))
		}
	}
	if a.NotStarted {
		words = append(words, "not-started")
	}
	return "members " + strings.Join(words, " ")
}

func (a Reconfigure) validate(s Scope) error {
	if len(a.NewMembers())+len(a.Promote)+len(a.Remove) == 0 {
		return fmt.Errorf("members: the change is empty")
	}
	if len(a.AddVoter) > 0 && len(a.Add)+len(a.Promote) > 0 {
		return fmt.Errorf("members: %v would vote immediately but others only later: make two changes", a.AddVoter[0])
	}

	for _, t := range a.NewMembers() {
		// The lower numbers belong to the initial members, and IDs are never reused.
		if t <= Target(s.InitialMembers()) || t > MaxIDs {
			return fmt.Errorf("members: a new member needs a number from %d to %d, not %d",
				s.InitialMembers()+1, MaxIDs, t)
		}
	}
	for _, t := range slices.Concat(a.Promote, a.Remove) {
		if err := t.Validate(s); err != nil {
			return validate.Field("members", err)
		}
	}
	return nil
}

func (a Reconfigure) retarget(r renamer) Action {
	a.Promote, a.Remove = r.all(a.Promote), r.all(a.Remove)
	return a
}

// MaxBump is the most that RestoreSnapshot.Bump may add to the revision of a restored store.
const MaxBump = 1_000_000_000_000

// SaveSnapshot saves the current state of a member under a name, like `etcdctl snapshot save`.
type SaveSnapshot struct {
	Name   string
	Member Target
}

func (a SaveSnapshot) String() string {
	return fmt.Sprintf("snapshot save %s %v", kv.Quote(a.Name), a.Member)
}

func (a SaveSnapshot) validate(s Scope) error {
	if a.Name == "" {
		return errors.New("snapshot: the name is missing")
	}
	return a.Member.Validate(s)
}

func (a SaveSnapshot) retarget(r renamer) Action {
	a.Member = r.one(a.Member)
	return a
}

// RestoreSnapshot replaces the data of some members with a saved state and starts them as a new cluster, like `etcdutl
// snapshot restore`. Everything that happened after the snapshot is lost.
type RestoreSnapshot struct {
	Name    string
	Members []Target
	// Bump, if not 0, is added to the restored store's revision, like etcdutl's --bump-revision --mark-compacted.
	Bump kv.Revision
}

func (a RestoreSnapshot) String() string {
	text := fmt.Sprintf("snapshot restore %s %s", kv.Quote(a.Name), FormatTargets(a.Members))
	if a.Bump > 0 {
		text += fmt.Sprintf(" bump %d", a.Bump)
	}
	return text
}

func (a RestoreSnapshot) validate(s Scope) error {
	switch {
	case a.Name == "":
		return errors.New("snapshot: the name is missing")
	case len(a.Members) == 0 || len(a.Members) > MaxMembers:
		return fmt.Errorf("snapshot: a cluster has 1 to %d members, not %d", MaxMembers, len(a.Members))
	case a.Bump < 0 || a.Bump > MaxBump:
		return fmt.Errorf("snapshot: the revision can be raised by at most %d, not %d", int64(MaxBump), a.Bump)
	}
	return validateGroups(s, a.Members, nil)
}

func (a RestoreSnapshot) retarget(r renamer) Action {
	return RestoreSnapshot{a.Name, r.all(a.Members), a.Bump}
}

// ForceNewCluster restarts a member as a single-member cluster with its own data, like etcd's --force-new-cluster. It
// is the last resort after a permanent loss of quorum. Entries that only other members had are lost, and those
// members must never rejoin.
type ForceNewCluster struct{ Member Target }

func (a ForceNewCluster) String() string { return "force-new-cluster " + a.Member.String() }

func (a ForceNewCluster) validate(s Scope) error { return a.Member.Validate(s) }

func (a ForceNewCluster) retarget(r renamer) Action { return ForceNewCluster{r.one(a.Member)} }
