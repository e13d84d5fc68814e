package standalone

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/frontend"
)

// While root keeps granting and revoking a role, the disk fails and loses power. After each restart, authentication is
// still enabled, no acknowledged change is missing, and the replay has executed no write that was denied.
func TestCrashesWithAuthentication(t *testing.T) {
	d := newDisk(t)
	root := WithFullAccess(t.Context())
	config := Config{Dir: d.dir, MarkerDelay: 5 * time.Millisecond, SnapshotBytes: 10_000, open: d.open}
	var outcomes sync.Map // of the puts with a known outcome, by key
	var revision uint64
	for round := range *crashes {
		d.mend()
		n := open(t, config)
		if round == 0 {
			for _, r := range []kv.AuthRequest{
				{Action: kv.UserAdd, User: "root"},
				{Action: kv.UserGrantRole, User: "root", Role: "root"},
				{Action: kv.UserAdd, User: "alice", Hash: "hash"},
				{Action: kv.AuthEnable},
			} {
				if _, err := n.Do(root, r); err != nil {
					t.Fatal(err)
				}
			}
		}

		users := n.Status().Auth
		if _, err := n.Do(t.Context(), kv.PutRequest{Key: "k"}); !errors.Is(err, auth.ErrUserEmpty) ||
			users.Revision() < revision || users.User("alice").Hash != "hash" {
			t.Fatalf("an anonymous put gets %v; the auth revision is %d, and was %d", err, users.Revision(), revision)
		}

		for key, err := range outcomes.Range {
			found, _ := n.Do(root, kv.RangeRequest{Key: key.(string)})
			if (found.(kv.RangeResponse).Count == 1) != (err == nil) {
				t.Fatalf("the put of %s got the error %v, and a get finds %v", key, err, found)
			}
		}

		d.stepsLeft.Store(d.random.Int64N(100))
		var clients sync.WaitGroup
		for client := range 4 {
			clients.Go(func() { putAsAlice(n, fmt.Sprint(round, "/", client), &outcomes) })
		}

		for i, err := 0, error(nil); !errors.Is(err, ErrStopped); i++ {
			revision = new(n.Status().Auth).Revision()
			_, err = n.Do(root, kv.AuthRequest{Action: kv.UserGrantRole + kv.AuthAction(i%2), User: "alice", Role: "root"})
		}

		clients.Wait()
		if err := n.Close(); !errors.Is(err, errDisk) {
			t.Fatal(err)
		}
		d.losePower()
	}
}

// putAsAlice puts new keys until n stops, and stores the result of each put. After a denial, it waits a moment.
func putAsAlice(n *Node, prefix string, outcomes *sync.Map) {
	ctx := frontend.WithCaller(context.Background(), func() auth.Caller { return auth.Caller{Credential: auth.Certificate, User: "alice"} })
	for i := 0; ; i++ {
		key := fmt.Sprint(prefix, "/", i)
		_, err := n.Do(ctx, kv.PutRequest{Key: key})
		if MayHaveApplied(err) {
			return
		}
		outcomes.Store(key, err)
		if err != nil {
			time.Sleep(100 * time.Microsecond)
		}
	}
}
