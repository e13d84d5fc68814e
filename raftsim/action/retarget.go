package action

import "github.com/castaway-kv/castaway/internal/lists"

// Targets returns the members that a names, which are those that Retarget would replace.
func Targets(a Action) (list []Target) {
	Retarget(a, func(t Target) Target {
		list = append(list, t)
		return t
	})
	return list
}

// Retarget returns a copy of a in which each member t is replaced by rename(t). The wildcards AllMembers and
// AnyMember, and members that a adds to the cluster, stay unchanged.
func Retarget(a Action, rename func(Target) Target) Action {
	if a == nil { // an invalid When or Each has no action
		return nil
	}
	return a.retarget(rename)
}

// renamer returns the replacement of a member.
type renamer func(Target) Target

// one returns the replacement of t, or t itself if it is a wildcard.
func (r renamer) one(t Target) Target {
	if t == AllMembers { // which equals AnyMember
		return t
	}
	return r(t)
}

// all returns the replacements of the members in a new list.
func (r renamer) all(members []Target) []Target { return lists.Map(members, r) }
