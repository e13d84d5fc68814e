package simserver

import (
	"context"
	"slices"

	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/authn"
	"github.com/castaway-kv/castaway/server/frontend"
)

// Authenticator returns what the member's api.Config needs for logins: the cluster's passwords, and its simple tokens.
// The simulation sees neither, only the auth.Caller of each request.
func (m *Member) Authenticator() *authn.Authenticator {
	return &authn.Authenticator{Tokens: memberTokens{m.cluster.tokens, m.id}, Passwords: &m.cluster.passwords}
}

// awaitLogin waits until the member knows the users and roles with which the token of a call was issued. Like etcd, a
// member that lags must not deny a new user.
func (m *Member) awaitLogin(ctx context.Context) error {
	if !m.cluster.tokens.HasIssued() {
		return nil
	}

	caller := frontend.Caller(m.Authenticator().Identify(ctx))
	if caller.Credential != auth.Token {
		return nil
	}
	return m.await(ctx, func(r *replica.Replica) bool {
		if r == nil {
			// The member has been removed, and will learn nothing more.
			return true
		}
		state := r.Machine().Auth()
		return !state.Enabled() || state.Revision() >= caller.Revision
	})
}

// simulatedCaller returns the caller of an action. The cluster's own requests are anonymous as long as there are no
// users, so that runs without authentication don't mention it. It needs c.mu.
func (c *Cluster) simulatedCaller(caller auth.Caller) auth.Caller {
	knowsUsers := func(m *Member) bool {
		r := c.world.Replica(m.id)
		return r != nil && !new(r.Machine().Auth()).IsNew()
	}
	if caller.Credential == auth.Internal && !c.activity.hasChangedUsers &&
		!slices.ContainsFunc(c.roster.list, knowsUsers) {
		return auth.Caller{}
	}
	return caller
}

// ExpireTokens makes some members, or all, reject the tokens that have been issued so far.
func ExpireTokens(members ...action.Target) Command {
	return onMembers("expire-tokens", "", members, func(c *Cluster, ids []raft.ID, where string) error {
		for _, id := range ids {
			c.tokens.Forget(id)
		}
		c.recordFault("all tokens expire at " + where)
		return nil
	})
}
