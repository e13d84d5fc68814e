package standalone

import (
	"bytes"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// grantKey puts a key with a lease of 100 seconds.
func grantKey(t *testing.T, n *Node, id kv.LeaseID) {
	t.Helper()
	do(t, n, kv.LeaseGrantRequest{ID: id, TTL: 100})
	do(t, n, kv.PutRequest{Key: id.String(), Lease: id})
}

// wantTTL checks the time that the lease 1 has left, which is -1 if it is gone.
func wantTTL(t *testing.T, n *Node, want kv.TTL) {
	t.Helper()
	if got := do(t, n, kv.LeaseTimeToLiveRequest{ID: 1}).(kv.LeaseTimeToLiveResponse).TTL; got != want {
		t.Errorf("at %v, the lease has %d s left, want %d", time.Now().Format(time.TimeOnly), got, want)
	}
}

func TestDeadlineSurvives(t *testing.T) {
	// Each function saves the state of n, and returns a function that continues from it.
	for name, save := range map[string]func(*testing.T, *Node) func(Config) *Node{
		"a restart": copyDirectory,
		"a snapshot": func(t *testing.T, n *Node) func(Config) *Node {
			t.Helper()
			if err := n.Defragment(t.Context()); err != nil {
				t.Fatal(err)
			}
			return copyDirectory(t, n)
		},
		"an export": exportState,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				keep := Config{Dir: t.TempDir(), KeepDeadlines: true}
				n := open(t, keep)
				grantKey(t, n, 1)
				granted := save(t, n)

				time.Sleep(3 * time.Second)
				n = granted(keep)
				wantTTL(t, n, 97)
				do(t, n, kv.LeaseKeepAliveRequest{ID: 1})
				renewed := save(t, n)
				_ = n.Close()

				time.Sleep(100*time.Second - 1)
				wantTTL(t, renewed(keep), 0)
				time.Sleep(time.Nanosecond)
				wantTTL(t, renewed(keep), -1)

				// castaway serve starts the lease anew. It logs no renewals, so the old deadline must not return.
				wantTTL(t, copyDirectory(t, renewed(Config{}))(keep), 100)
			})
		})
	}
}

func copyDirectory(t *testing.T, n *Node) func(Config) *Node {
	t.Helper()
	_ = n.Close() // this adds nothing to the log, so a kill is no different
	return func(c Config) *Node {
		c.Dir = t.TempDir()
		if err := os.CopyFS(c.Dir, os.DirFS(n.config.Dir)); err != nil {
			t.Fatal(err)
		}
		return open(t, c)
	}
}

func exportState(t *testing.T, n *Node) func(Config) *Node {
	t.Helper()
	var export bytes.Buffer
	if err := n.Export(t.Context(), &export); err != nil {
		t.Fatal(err)
	}
	return func(c Config) *Node {
		c.Dir = t.TempDir()
		n := open(t, c)
		if err := n.Import(t.Context(), bytes.NewReader(export.Bytes())); err != nil {
			t.Fatal(err)
		}
		return n
	}
}

// A lease from castaway serve, or from the future, gets its full TTL only once.
func TestUnknownDeadline(t *testing.T) {
	for _, first := range []Config{{Dir: t.TempDir()}, {Dir: t.TempDir(), KeepDeadlines: true}} {
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Hour)
			grantKey(t, open(t, first), 1)
		})

		// The clock of a new bubble is an hour behind.
		synctest.Test(t, func(t *testing.T) {
			for _, want := range []kv.TTL{100, 40, -1} {
				n := open(t, Config{Dir: first.Dir, KeepDeadlines: true})
				if got := n.Status().Revision; (got == 3) != (want == -1) {
					t.Errorf("Open returned at revision %d with %d s left", got, want)
				}
				wantTTL(t, n, want)
				_ = n.Close()
				time.Sleep(time.Minute)
			}
		})
	}
}

func TestWallClockJumps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var clock skewedClock
		n := open(t, Config{KeepDeadlines: true, Now: clock.now})
		jump := clock.jump
		for id := range kv.LeaseID(3000) { // more than one step revokes
			grantKey(t, n, 1+id)
		}

		jump(-time.Hour)
		wantTTL(t, n, 100)
		jump(time.Minute)
		wantTTL(t, n, 40)
		jump(time.Minute)
		if got := count(t, n, ""); got != 0 {
			t.Errorf("the first read after a sleep sees %d expired keys", got)
		}

		// The timer must work, although it was set before a jump.
		time.Sleep(time.Second)
		jump(24 * time.Hour)
		grantKey(t, n, 1)
		before := n.Status().Revision
		time.Sleep(101 * time.Second)
		if n.Status().Revision == before {
			t.Error("without requests, the lease did not expire")
		}
	})
}
