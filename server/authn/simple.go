package authn

import (
	"crypto/rand"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/kv/auth"
)

// simpleTokens implements etcd's simple tokens: random strings that the server keeps in memory.
type simpleTokens struct {
	ttl time.Duration

	mu       sync.Mutex
	sessions map[string]*session
	// sweepAt is the number of sessions at which the expired ones are next deleted.
	sweepAt int
}

// session is the state of one simple token.
type session struct {
	caller   auth.Caller
	lastUsed time.Time
}

// NewSimpleTokens returns a source of random tokens that expire when they have not been used for ttl.
func NewSimpleTokens(ttl time.Duration) Tokens {
	return &simpleTokens{ttl: ttl, sessions: map[string]*session{}}
}

// Issue implements Tokens. A token looks like etcd's, with a number after a dot.
func (t *simpleTokens) Issue(user string, revision uint64) (string, error) {
	token := fmt.Sprintf("%s.%d", rand.Text(), revision)
	now := time.Now()

	t.mu.Lock()
	defer t.mu.Unlock()

	// Deleting expired sessions only when their number has doubled keeps the cost per token constant.
	if len(t.sessions) >= t.sweepAt {
		maps.DeleteFunc(t.sessions, func(_ string, s *session) bool { return now.Sub(s.lastUsed) > t.ttl })
		t.sweepAt = 2 * len(t.sessions)
	}

	t.sessions[token] = &session{auth.Caller{Credential: auth.Token, User: user, Revision: revision}, now}
	return token, nil
}

// Verify implements Tokens. It restarts the token's time to live.
func (t *simpleTokens) Verify(token string) auth.Caller {
	now := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()

	s := t.sessions[token]
	if s == nil || now.Sub(s.lastUsed) > t.ttl {
		return auth.Caller{Credential: auth.Invalid}
	}

	s.lastUsed = now
	return s.caller
}
