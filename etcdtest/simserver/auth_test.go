package simserver

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"
	"google.golang.org/grpc/metadata"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/server/api"
)

const password = "correct-horse"

// addUser adds a user without roles, and enables authentication if that is root, who gets the role root.
func (c testCluster) addUser(name string) {
	hash, err := c.passwords.Hash(name, password)
	must(c.t, err)
	must(c.t, c.Operate(kv.AuthRequest{Action: kv.UserAdd, User: name, Hash: hash}))
	if name == auth.Root {
		must(c.t, c.Operate(kv.AuthRequest{Action: kv.UserGrantRole, User: name, Role: name}))
		must(c.t, c.Operate(kv.AuthRequest{Action: kv.AuthEnable}))
	}
}

func (c testCluster) login(member raft.ID, user, password string) (token string, err error) {
	return c.Member(member).Authenticator().Login(c.clientContext(), c.Member(member), user, password)
}

// doWithToken makes a request as server/api does.
func (c testCluster) doWithToken(member raft.ID, token string, r kv.Request) error {
	m := c.Member(member)
	ctx := metadata.NewIncomingContext(c.t.Context(), metadata.Pairs("token", token))
	return m.Intercept(ctx, api.Call{}, func(ctx context.Context) error {
		_, err := m.Do(m.Authenticator().Identify(ctx), r)
		return err
	})
}

func TestTokens(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		c.SetTokenTTL(time.Minute)
		c.addUser(auth.Root)
		var token string
		login := func() {
			var err error
			token, err = c.login(1, auth.Root, password)
			must(t, err)
		}

		wantValidAt := func(when string, want ...bool) {
			t.Helper()
			for i, isValid := range want {
				err := c.doWithToken(raft.ID(i+1), token, kv.PutRequest{Key: "k"})
				if (isValid && err != nil) || (!isValid && !errors.Is(err, auth.ErrInvalidToken)) {
					t.Errorf("%s, at S%d: error = %v, want the token to be valid: %t", when, i+1, err, isValid)
				}
			}
		}

		login()
		wantValidAt("after the login", true, true, true)
		time.Sleep(40 * time.Second)
		wantValidAt("before the TTL", true, true)

		time.Sleep(40 * time.Second)
		wantValidAt("after S3 has not seen it for the TTL", true, true, false)

		c.execute("crash S2")
		earlier := token
		time.Sleep(5 * time.Second)
		login()
		c.execute("restart")
		time.Sleep(5 * time.Second)
		wantValidAt("after a login while S2 was down", true, true, true)

		token, earlier = earlier, token
		wantValidAt("after S2 has restarted", true, false)

		token = earlier
		must(t, c.Exec("expire-tokens S3"))
		wantValidAt("after expire-tokens S3", true, true, false)
		must(t, c.Exec("expire-tokens"))
		wantValidAt("after expire-tokens", false, false, false)

		login()
		must(t, c.Operate(kv.AuthRequest{Action: kv.UserChangePassword, User: auth.Root}))
		wantValidAt("after a change of the password", false, false, false)
		must(t, c.Check())
	})
}

// A member that does not know a user yet waits, and then authorizes even the requests that it serves alone.
func TestLaggingMemberAwaitsLogin(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		c.addUser(auth.Root)
		must(t, c.Operate(kv.LeaseGrantRequest{ID: 1, TTL: 600}))
		must(t, c.Operate(kv.PutRequest{Key: "k", Lease: 1}))
		time.Sleep(time.Second)
		c.execute("isolate S3")
		time.Sleep(5 * time.Second)
		c.addUser("anna")
		token, err := c.login(1, "anna", password)
		must(t, err)
		result := make(chan error, 1)
		go func() { result <- c.doWithToken(3, token, kv.LeaseListRequest{}) }()
		time.Sleep(10 * time.Second)
		if len(result) > 0 {
			t.Fatalf("the isolated member has responded: %v", <-result)
		}

		c.execute("heal")
		if err := <-result; !errors.Is(err, auth.ErrPermissionDenied) {
			t.Errorf("error = %v, want %v", err, auth.ErrPermissionDenied)
		}
	})
}

func TestOutputsHaveNoSecrets(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		const ownPassword = "battery-staple"
		ownHash, err := bcrypt.GenerateFromPassword([]byte(ownPassword), bcrypt.MinCost)
		must(t, err)
		c.addUser(auth.Root)
		c.addUser("anna")
		token, err := c.login(2, auth.Root, password)
		must(t, err)
		change := kv.AuthRequest{Action: kv.UserChangePassword, User: "anna", Hash: string(ownHash)}
		must(t, c.doWithToken(3, token, change))
		if _, err := c.login(1, "anna", password); !errors.Is(err, auth.ErrFailed) {
			t.Errorf("a login with the old password: error = %v", err)
		}

		annasToken, err := c.login(1, "anna", ownPassword)
		must(t, err)
		if err := c.doWithToken(1, annasToken, change); !errors.Is(err, auth.ErrPermissionDenied) {
			t.Errorf("anna changes a password: error = %v", err)
		}

		for range 200 { // enough for the record to pack and page out the responses
			must(t, c.doWithToken(1, token, kv.AuthRequest{Action: kv.UserList}))
		}
		must(t, c.Check())
		c.Close()

		var saved, all strings.Builder
		must(t, c.WriteScenario(&saved))
		must(t, c.WriteHistory(&all))
		all.WriteString(saved.String() + c.Recorder().Steps().String())
		c.Observe(func(w *raftsim.World) {
			must(t, w.Replica(1).Machine().Save(&all))
			if replay(t, saved.String()).Hash() != w.Hash() {
				t.Error("the saved run has another hash")
			}
		})

		for _, secret := range []string{password, ownPassword, string(ownHash), token, annasToken} {
			if strings.Contains(all.String(), secret) {
				t.Errorf("an output contains %q", secret)
			}
		}
		if text := saved.String(); !strings.Contains(text, "user passwd anna --password-label 2") ||
			strings.Contains(text, "encoded") {
			t.Errorf("want a label for the client's hash, and no encoded request:\n%.2000s", text)
		}
		if n := strings.Count(all.String(), `"result":"[\"anna\" \"root\"]"`); n != 200 {
			t.Errorf("the history has %d lists of users, want 200", n)
		}
	})
}

// Without users, the cluster's own requests leave no trace of authentication.
func TestOwnRequestsWithoutUsers(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		must(t, c.Exec("pass-revisions"))
		var saved strings.Builder
		must(t, c.WriteScenario(&saved))
		if text := saved.String(); !strings.Contains(text, kv.Quote(outcome.NeighbourKey)) || strings.Contains(text, "--full-access") {
			t.Errorf("want anonymous requests:\n%s", text)
		}
	})
}
