package locks

import (
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// inRun calls f as a member of a new run, and then abandons the run's goroutines.
func inRun(t *testing.T, f func()) {
	done, never := make(chan bool), make(chan bool)
	go synctest.Test(t, func(*testing.T) {
		BeginRun()
		NewMember(func() {}).Enter()
		f()
		done <- true
		<-never
	})
	<-done
}

// Time passes under the lock. Readers share it, and nobody overtakes a waiter.
func TestOrderOfWaiters(t *testing.T) {
	inRun(t, func() {
		var m RWMutex
		var group sync.WaitGroup
		began, got := time.Now(), make([]time.Duration, 5)
		for i, l := range []sync.Locker{m.RLocker(), &m, m.RLocker(), m.RLocker(), &m} {
			group.Go(func() {
				l.Lock()
				defer l.Unlock()
				got[i] = time.Since(began) / time.Second
				time.Sleep(time.Second)
			})
			synctest.Wait()
		}
		if m.TryLock() || m.TryRLock() {
			t.Error("TryLock has overtaken the waiters")
		}

		group.Wait()
		if want := []time.Duration{0, 1, 2, 2, 3}; !slices.Equal(got, want) {
			t.Errorf("locked in the seconds %d, want %d", got, want)
		}
	})
}

// A package-level lock is free in the next run, whoever held it or waited for it.
func TestLockOutlivesRun(t *testing.T) {
	var m Mutex
	for range 2 {
		inRun(t, func() {
			if !m.TryLock() {
				t.Error("the lock is still held")
			}
			go m.Lock()
			time.Sleep(time.Minute)
			if waits := Stuck(time.Minute); len(waits) != 1 || len(Stuck(time.Hour)) != 0 {
				t.Errorf("got the waits %v, want one of a minute", waits)
			}
		})
	}
}

func TestSharedWithGoroutinesOutsideTheBubble(t *testing.T) {
	var m Mutex
	count := 0
	add := func() {
		for range 1000 {
			m.Lock()
			count++
			m.Unlock()
		}
	}

	var outside sync.WaitGroup
	outside.Go(add)
	outside.Go(add)
	inRun(t, add)
	outside.Wait()
	if count != 3000 {
		t.Errorf("count = %d, want 3000", count)
	}
}

func TestRewriteKeepsLinesAndNames(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, "a.go")
	if err := os.WriteFile(name, []byte("package a\nimport (\"sync/atomic\"; s \"sync\")\nvar x = \"sync\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	for path, want := range map[string]string{
		"example.com/a":         "package a\nimport (\"sync/atomic\"; s \"" + ownModule + "/rafttest/sync\")\nvar x = \"sync\"\n",
		ownModule + "/rafttest": "",
	} {
		replace := map[string]string{}
		if err := Rewrite([]byte(path+"\t"+dir+"\ta.go\n"), dir, replace); err != nil {
			t.Fatal(err)
		}
		if got, _ := os.ReadFile(replace[name]); string(got) != want {
			t.Errorf("package %s: got %q, want %q", path, got, want)
		}
	}
}
