package permission

import (
	"cmp"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
)

// model holds everything on which a permission can depend.
type model struct {
	enabled bool
	// revision counts the changes of users and roles. disabledAt is the one that last disabled authentication.
	revision, disabledAt uint64
	users                map[string]user
	roles                map[string]map[kv.Span]kv.Access
	leaseOf              map[string]kv.LeaseID
}

type user struct {
	// passwordSetAt is the revision at which the password was set. It is 0 for a user who does not exist.
	passwordSetAt uint64
	roles         map[string]bool
}

// apply updates m after r has succeeded with the given response.
func (m *model) apply(r kv.Request, response kv.Response) {
	switch r := r.(type) {
	case kv.AuthRequest:
		if m.change(r) {
			m.revision++
		}
	case kv.PutRequest:
		if r.Lease != 0 {
			m.leaseOf[r.Key] = r.Lease
		} else if !r.IgnoreLease {
			delete(m.leaseOf, r.Key)
		}
	case kv.DeleteRangeRequest:
		maps.DeleteFunc(m.leaseOf, func(key string, _ kv.LeaseID) bool { return r.Contains(key) })
	case kv.LeaseRevokeRequest:
		maps.DeleteFunc(m.leaseOf, func(_ string, id kv.LeaseID) bool { return id == r.ID })
	case kv.TxnRequest:
		result := response.(kv.TxnResponse)
		branch := r.Failure
		if result.Succeeded {
			branch = r.Success
		}
		for i, op := range branch {
			m.apply(op, result.Responses[i])
		}
	}
}

// change applies r, and reports whether it creates a revision of users and roles.
func (m *model) change(r kv.AuthRequest) bool {
	u := m.users[r.User]
	switch r.Action {
	case kv.AuthEnable:
		m.enabled = true
		return false
	case kv.AuthDisable:
		if !m.enabled {
			return false
		}
		m.enabled = false
		m.disabledAt = m.revision + 1
	case kv.UserAdd:
		m.users[r.User] = user{m.revision + 1, map[string]bool{}}
	case kv.UserChangePassword:
		m.users[r.User] = user{m.revision + 1, u.roles}
	case kv.UserDelete:
		delete(m.users, r.User)
	case kv.UserGrantRole:
		if u.roles[r.Role] {
			return false
		}
		u.roles[r.Role] = true
	case kv.UserRevokeRole:
		delete(u.roles, r.Role)
	case kv.RoleAdd:
		m.roles[r.Role] = map[kv.Span]kv.Access{}
	case kv.RoleDelete:
		delete(m.roles, r.Role)
		//castaway:unordered each user changes alone
		for _, u := range m.users {
			delete(u.roles, r.Role)
		}
	case kv.RoleGrantPermission:
		m.roles[r.Role][r.Permission.Span] = r.Permission.Access
	case kv.RoleRevokePermission:
		delete(m.roles[r.Role], r.Permission.Span)
	default: // the other actions only read
		return false
	}
	return true
}

// whyDenied returns the reason why c may not make the request r, or "" if it may.
func (m *model) whyDenied(c auth.Caller, r kv.Request) string {
	if !m.enabled || c.Credential == auth.Internal {
		return ""
	}

	u := m.users[c.User]
	isRoot := u.roles[auth.Root]
	isRevoked := u.passwordSetAt == 0 || c.Revision < max(u.passwordSetAt, m.disabledAt)
	isOutdated := c.Credential == auth.JWT && c.Revision < m.revision

	// An outdated JWT allows only what needs no role. As in etcd, there are exceptions for requests that name no key.
	isOutdatedOK := m.allows(user{}, r)
	isAllowed := isRoot || m.allows(u, r)
	switch r := r.(type) {
	case kv.RangeRequest, kv.PutRequest, kv.DeleteRangeRequest, kv.TxnRequest:
	case kv.AuthRequest:
		if r.Action == kv.AuthStatus && c.Credential == auth.Anonymous {
			return ""
		}
		isOutdatedOK = true
		isAllowed = isAllowed || (r.Action == kv.UserGet && r.User == c.User)
	default:
		isOutdatedOK = isOutdatedOK || isRoot
	}

	switch {
	case c.Credential == auth.Anonymous || c.Credential == auth.Invalid:
		return "the caller is not authenticated"
	case isRevoked && (c.Credential == auth.Token || isOutdated):
		return "the caller's token is revoked"
	case (c.Credential == auth.JWT && c.Revision > m.revision) || (isOutdated && !isOutdatedOK):
		return "the caller's JWT is from another revision of users and roles"
	case !isAllowed:
		return "the caller's roles don't allow it"
	}
	return ""
}

// allows reports whether the roles of u allow r, without regard to the role root.
func (m *model) allows(u user, r kv.Request) bool {
	switch r := r.(type) {
	case kv.RangeRequest:
		return m.covers(u, kv.ReadAccess, r.Span)
	case kv.DeleteRangeRequest:
		return m.covers(u, kv.WriteAccess, r.Span) && (!r.PrevKV || m.covers(u, kv.ReadAccess, r.Span))
	case kv.PutRequest:
		overwrite := kv.DeleteRangeRequest{Key: r.Key, PrevKV: r.PrevKV}
		return m.allows(u, overwrite) && m.coversLeases(u, kv.WriteAccess, r.Lease)
	case kv.TxnRequest:
		ops := slices.Concat(r.Success, r.Failure)
		for _, c := range r.Compare {
			ops = append(ops, kv.RangeRequest{Span: c.Span()})
		}
		return !slices.ContainsFunc(ops, func(op kv.Request) bool { return !m.allows(u, op) })
	case kv.LeaseGrantRequest:
		return true
	case kv.LeaseRevokeRequest:
		return m.coversLeases(u, kv.WriteAccess, r.ID)
	case kv.LeaseKeepAliveRequest:
		return m.coversLeases(u, kv.WriteAccess, r.ID)
	case kv.LeaseTimeToLiveRequest:
		return !r.Keys || m.coversLeases(u, kv.ReadAccess, r.ID)
	case kv.LeaseListRequest:
		return m.coversLeases(u, kv.ReadAccess, slices.Sorted(maps.Values(m.leaseOf))...)
	case kv.AlarmRequest:
		return r.Action == kv.ListAlarms
	case kv.AuthRequest:
		return r.Action == kv.AuthStatus || (r.Action == kv.RoleGet && u.roles[r.Role])
	}
	return false
}

// covers reports whether the roles of u give that access to all keys of span. The lowest key without it would be the
// span's first, or the first after some permission, so it tries only those. As in etcd, an empty span has a first key.
func (m *model) covers(u user, want kv.Access, span kv.Span) bool {
	keys := []string{cmp.Or(span.Key, "\x00")}
	var permitted []kv.Span
	//castaway:unordered both lists are sets
	for role := range u.roles {
		//castaway:unordered both lists are sets
		for p, access := range m.roles[role] {
			if next := cmp.Or(p.End, p.Key+"\x00"); span.Contains(next) {
				keys = append(keys, next)
			}
			if access == want || access == kv.ReadWriteAccess {
				permitted = append(permitted, p)
			}
		}
	}

	for _, p := range permitted {
		keys = slices.DeleteFunc(keys, p.Contains)
	}
	return len(keys) == 0
}

// coversLeases reports whether the roles of u give that access to all keys of the leases.
func (m *model) coversLeases(u user, want kv.Access, leases ...kv.LeaseID) bool {
	//castaway:unordered any key without the access decides
	for key, id := range m.leaseOf {
		if slices.Contains(leases, id) && !m.covers(u, want, kv.Span{Key: key}) {
			return false
		}
	}
	return true
}
