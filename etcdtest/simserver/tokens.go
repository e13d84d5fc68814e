package simserver

import (
	"cmp"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/server/authn"
)

// tokenTable holds the simple tokens of all members. In etcd, every member learns of a login from the log, but keeps
// the token only in memory, with a time to live of its own. So a token can be valid at one member and not at another.
type tokenTable struct {
	mu       sync.Mutex
	ttl      time.Duration
	sessions map[string]*session
	// issued counts the tokens. A member has forgotten those whose number is at most its entry in forgotten.
	issued    int
	forgotten map[raft.ID]int
	// sweepAt is the number of sessions at which those that have expired at all members are next deleted.
	sweepAt int
}

// session is the state of one token.
type session struct {
	number int
	caller auth.Caller
	// lastUsed has no entry for a member that has not seen the token since issuedAt. lastUsedAnywhere is the maximum.
	issuedAt, lastUsedAnywhere time.Time
	lastUsed                   map[raft.ID]time.Time
}

// newTokenTable returns an empty set with etcd's default time to live.
func newTokenTable() *tokenTable {
	return &tokenTable{ttl: authn.DefaultTTL, sessions: map[string]*session{}, forgotten: map[raft.ID]int{}}
}

// SetTokenTTL sets how long a member accepts a token that is not used there, like etcd's --auth-token-ttl. The default
// is five minutes.
func (c *Cluster) SetTokenTTL(ttl time.Duration) {
	c.tokens.mu.Lock()
	defer c.tokens.mu.Unlock()
	c.tokens.ttl = ttl
}

// HasIssued reports whether there has been a login.
func (t *tokenTable) HasIssued() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.issued > 0
}

// Forget makes the tokens that have been issued so far invalid at one member.
func (t *tokenTable) Forget(member raft.ID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.forgotten[member] = t.issued
}

// ForgetEverywhere is like Forget for all members, including those that are added later.
func (t *tokenTable) ForgetEverywhere() {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.sessions)
}

// memberTokens are the tokens as one member sees them.
type memberTokens struct {
	*tokenTable
	member raft.ID
}

// Issue implements authn.Tokens. A token has the form of etcd's, but is not random, so that a run can be repeated.
func (t memberTokens) Issue(user string, revision uint64) (string, error) {
	now := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()

	// Deleting expired tokens only when their number has doubled keeps a login cheap on average.
	if len(t.sessions) >= t.sweepAt {
		maps.DeleteFunc(t.sessions, func(_ string, s *session) bool { return now.Sub(s.lastUsedAnywhere) > t.ttl })
		t.sweepAt = 2 * len(t.sessions)
	}

	t.issued++
	token := fmt.Sprintf("simulated%07d.%d", t.issued, revision)
	t.sessions[token] = &session{
		number: t.issued, caller: auth.Caller{Credential: auth.Token, User: user, Revision: revision},
		issuedAt: now, lastUsedAnywhere: now, lastUsed: map[raft.ID]time.Time{},
	}
	return token, nil
}

// Verify implements authn.Tokens. It restarts the token's time to live at this member.
func (t memberTokens) Verify(token string) auth.Caller {
	now := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()

	s := t.sessions[token]
	if s == nil || s.number <= t.forgotten[t.member] || now.Sub(cmp.Or(s.lastUsed[t.member], s.issuedAt)) > t.ttl {
		return auth.Caller{Credential: auth.Invalid}
	}
	s.lastUsed[t.member] = now
	s.lastUsedAnywhere = now
	return s.caller
}
