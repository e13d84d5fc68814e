package auth

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
)

// Assemble builds a state from its parts, such as those in a snapshot of etcd. It takes ownership of them, and sorts
// them. It fails if no sequence of requests could have led to that state.
func Assemble(enabled bool, revision uint64, users []*User, roles []*Role) (State, error) {
	// changes is the revision minus one, so that the zero State is at revision 1.
	s := State{enabled: enabled, changes: max(revision, 1) - 1, users: users, roles: roles}
	if err := errors.Join(sortByName("user", users), sortByName("role", roles)); err != nil {
		return State{}, err
	}

	for _, u := range users {
		slices.Sort(u.Roles)
		u.Roles = slices.Compact(u.Roles)
		// etcd does not record when a password last changed, so only a token from the current revision is safe.
		u.minTokenRevision = cmp.Or(u.minTokenRevision, s.Revision())
	}
	for i, r := range roles {
		isEmpty := func(p kv.Permission) bool { return !hasKeys(p.Span) } // older versions of etcd accepted those
		roles[i] = newRole(r.Name, slices.DeleteFunc(r.Permissions, isEmpty))
	}

	if root := s.User(Root); enabled && (root == nil || !root.hasRole(Root)) {
		return State{}, errors.New("authentication is enabled, but there is no user root with the role root")
	}
	if s.IsNew() && len(users)+len(roles) > 0 {
		s.changes = 1 // snapshots omit a state that IsNew
	}
	return s, nil
}

// sortByName sorts list, and fails if a name is empty or repeated. kind is "user" or "role", for the error.
func sortByName[T named](kind string, list []T) error {
	slices.SortFunc(list, func(a, b T) int { return strings.Compare(a.name(), b.name()) })
	for i, x := range list {
		isRepeated := i > 0 && x.name() == list[i-1].name()
		if x.name() == "" || isRepeated {
			return say.Errorf("the name %.40q of a %s is empty or not unique", x.name(), kind)
		}
	}
	return nil
}

// IsNew reports whether there has never been a user or a role.
func (s *State) IsNew() bool { return s.changes == 0 }

// Writer receives the fields of a state.
type Writer interface {
	Uvarint(uint64)
	Text(string)
}

// Save writes the state for Restore:
//
//	enabled · revision
//	users · name hash no-password min-token-revision roles · name …
//	roles · name permissions · access key end …
//
// Each list begins with its length.
func (s *State) Save(w Writer) {
	flag := func(isSet bool) {
		if isSet {
			w.Uvarint(1)
		} else {
			w.Uvarint(0)
		}
	}

	flag(s.enabled)
	w.Uvarint(s.Revision())

	w.Uvarint(uint64(len(s.users)))
	for _, u := range s.users {
		w.Text(u.Name)
		w.Text(u.Hash)
		flag(u.NoPassword)
		w.Uvarint(u.minTokenRevision)
		w.Uvarint(uint64(len(u.Roles)))
		for _, name := range u.Roles {
			w.Text(name)
		}
	}

	w.Uvarint(uint64(len(s.roles)))
	for _, r := range s.roles {
		w.Text(r.Name)
		w.Uvarint(uint64(len(r.Permissions)))
		for _, p := range r.Permissions {
			w.Uvarint(uint64(p.Access))
			w.Text(p.Key)
			w.Text(p.End)
		}
	}
}

// Reader supplies the fields of a state. After the first error, which Err returns, all reads return zero. Exceeding a
// limit is an error, and Fail records any other.
type Reader interface {
	Uvarint(limit uint64) uint64
	Text(limit int) string
	Fail(format string, args ...any)
	Err() error
}

// Restore reads a state that Save wrote. It records errors in b.
func Restore(b Reader) State {
	// The arguments of Text and Uvarint are upper limits.
	text := func() string { return b.Text(math.MaxInt32) }
	enabled := b.Uvarint(1) == 1
	revision := b.Uvarint(math.MaxInt64)

	users := readList(b, func() *User {
		return &User{
			Name: text(), Hash: text(), NoPassword: b.Uvarint(1) == 1, minTokenRevision: b.Uvarint(revision),
			Roles: readList(b, text),
		}
	})
	roles := readList(b, func() *Role {
		return &Role{Name: text(), Permissions: readList(b, func() kv.Permission {
			return kv.Permission{Access: kv.Access(b.Uvarint(math.MaxUint8)), Key: text(), End: text()}
		})}
	})

	s, err := Assemble(enabled, revision, users, roles)
	if err != nil {
		b.Fail("%v", err)
	}
	return s
}

// readList reads a length, and then that many elements.
func readList[T any](b Reader, read func() T) (list []T) {
	for n := b.Uvarint(math.MaxInt32); n > 0 && b.Err() == nil; n-- {
		list = append(list, read())
	}
	return list
}
