package gotest

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// runRebuilt runs t in a build with durable mutexes. A failed build fails the test: there is no fallback here.
func runRebuilt(t *testing.T) (output string, err error) {
	depth.SkipIfShort(t, "it compiles the standard library again")
	goruntime.SkipIfUnknown(t)
	child := Reexec(t.Name(), 5*time.Minute)
	child.Path, err = Rebuild(t.Context(), "mutexes", t.TempDir(), func(ctx context.Context, b *Build) error {
		return b.UseDurableMutexes(ctx)
	})
	if err != nil {
		t.Fatal(err)
	}

	text, err := child.CombinedOutput()
	return string(text), err
}

func TestDurableMutexes(t *testing.T) {
	if !goruntime.HasDurableMutexes() {
		if output, err := runRebuilt(t); err != nil {
			t.Fatalf("%v:\n%s", err, output)
		}
		return
	}

	t.Run("order", func(t *testing.T) { synctest.Test(t, testOrder) })
	t.Run("once", func(t *testing.T) { synctest.Test(t, testOnce) })
	t.Run("try", func(t *testing.T) { synctest.Test(t, testTry) })
	t.Run("reset", func(t *testing.T) { synctest.Test(t, testReset) })
	t.Run("cycle", func(t *testing.T) { synctest.Test(t, testCycle) })
	t.Run("outsiders", testOutsiders)
	t.Run("handover", testHandover)
}

// Each kind of random choice is the same in two processes, and differs between seeds and between goroutines.
func TestSeededRuntime(t *testing.T) {
	if !goruntime.HasDurableMutexes() {
		first, err := runRebuilt(t)
		second, _ := runRebuilt(t)
		choices := regexp.MustCompile(`choice .*`).FindAllString(first, -1)
		slices.Sort(choices)
		if err != nil || first != second || len(slices.Compact(choices)) != 2*2*3 {
			t.Errorf("%v:\n%s\n%s", err, first, second)
		}
		return
	}

	for seed := range uint64(2) {
		goruntime.SeedBubbles(seed)
		synctest.Test(t, func(*testing.T) {
			for range 2 {
				go printChoices()
				synctest.Wait()
			}
		})
	}
}

func printChoices() {
	ready := make(chan bool)
	cases := ""
	keys := map[string]bool{}
	close(ready)
	for i := range 50 {
		keys[fmt.Sprint(i)] = true
		select {
		case <-ready:
			cases += "a"
		case <-ready: //nolint:gocritic // the runtime chooses between equal cases
			cases += "b"
		}
	}
	fmt.Printf("choice %v\nchoice %v\nchoice %v\n", cases, slices.Collect(maps.Keys(keys)), rand.Int())
}

// Readers share the mutex, but don't overtake a writer.
func testOrder(t *testing.T) {
	var mu sync.RWMutex
	var all sync.WaitGroup
	began := time.Now()
	hours := make([]float64, 6)
	for i, l := range []sync.Locker{&mu, mu.RLocker(), mu.RLocker(), &mu, mu.RLocker(), &mu} {
		all.Go(func() {
			l.Lock()
			defer l.Unlock()
			hours[i] = time.Since(began).Hours()
			time.Sleep(time.Hour)
		})
		synctest.Wait()
	}

	waits := goruntime.MutexWaits()
	if len(waits) != 5 || !waits[0].Goroutine().Calls("sync.(*RWMutex).RLock") {
		t.Errorf("the waits are %v", waits)
	}
	all.Wait()
	if want := []float64{0, 1, 1, 2, 3, 4}; !slices.Equal(hours, want) {
		t.Errorf("they got the mutex at %v, want %v", hours, want)
	}
}

func testOnce(t *testing.T) {
	began := time.Now()
	once := sync.OnceFunc(func() { time.Sleep(time.Hour) })
	go once()
	synctest.Wait()
	once()
	if time.Since(began) != time.Hour {
		t.Errorf("it took %v", time.Since(began))
	}
}

func testTry(t *testing.T) {
	var mu sync.Mutex
	if !mu.TryLock() {
		t.Fatal("a new mutex is locked")
	}
	go mu.Lock()
	time.Sleep(time.Hour)

	mu.Unlock()
	if mu.TryLock() {
		t.Error("TryLock overtook a waiter")
	}
}

func testReset(t *testing.T) {
	var mu sync.Mutex
	mu.Lock()
	mu = sync.Mutex{}
	if !mu.TryLock() {
		t.Error("the new mutex is locked")
	}
}

// A reader that locks again waits for a writer, which waits for it.
func testCycle(t *testing.T) {
	var mu sync.RWMutex
	go func() {
		mu.RLock()
		time.Sleep(2 * time.Second)
		mu.RLock()
	}()
	time.AfterFunc(time.Second, func() {
		mu.Lock()
		defer mu.Unlock()
	})

	time.Sleep(time.Minute)
	waits := goruntime.MutexWaits()
	if len(waits) != 2 || waits[1].CycleLength() != 2 || waits[1].Length != 58*time.Second {
		t.Errorf("the waits are %v", waits)
	}
	mu.RUnlock()
}

// Time stands still while goroutines outside the bubble have the mutex, whether they sleep or run.
func testOutsiders(t *testing.T) {
	const rounds = 100
	var mu sync.RWMutex
	count := 0
	compete := func(work func()) {
		var all sync.WaitGroup
		for range 3 {
			all.Go(func() {
				for range rounds {
					mu.Lock()
					before := count
					work()
					count = before + 1
					mu.Unlock()

					mu.RLock()
					work()
					mu.RUnlock()
				}
			})
		}
		all.Wait()
	}

	var outside sync.WaitGroup
	outside.Go(func() { compete(func() { time.Sleep(50 * time.Microsecond) }) })
	mu.Lock()
	time.AfterFunc(20*time.Millisecond, mu.Unlock)
	synctest.Test(t, func(t *testing.T) {
		defer time.AfterFunc(time.Nanosecond, func() { t.Error("time has jumped") }).Stop()
		compete(runtime.Gosched)
	})

	outside.Wait()
	if count != 6*rounds {
		t.Errorf("the count is %d", count)
	}
}

// A mutex that a bubble leaves locked is held from outside the next one.
func testHandover(t *testing.T) {
	var mu sync.Mutex
	synctest.Test(t, func(*testing.T) { mu.Lock() })
	goruntime.AbandonMutexes()

	go func() {
		defer mu.Unlock()
		for all := []goruntime.Goroutine{}; goruntime.Diagnose(all).Cause != goruntime.Mutex; time.Sleep(time.Millisecond) {
			all, _ = goruntime.Goroutines()
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		defer time.AfterFunc(time.Nanosecond, func() { t.Error("time has jumped") }).Stop()
		mu.Lock()
	})
}

// The queues must not order goroutines that use different mutexes.
func TestDurableMutexesHideNoRace(t *testing.T) {
	if !goruntime.HasDurableMutexes() {
		info, _ := debug.ReadBuildInfo()
		detectsRaces := slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
		if output, err := runRebuilt(t); goruntime.HasRace(output) != detectsRaces || (err != nil) != detectsRaces {
			t.Errorf("the output is:\n%s", output)
		}
		return
	}

	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // the detector can miss truly simultaneous accesses
	var all sync.WaitGroup
	count := 0
	for range 2 {
		all.Go(func() {
			var own sync.Mutex
			own.Lock()
			count++
			own.Unlock()
		})
	}
	all.Wait()
}

func TestCoverageOfRebuild(t *testing.T) {
	depth.SkipIfShort(t, "it builds four programs")
	goruntime.SkipIfUnknown(t)
	for _, flag := range []string{"-cover", "-coverpkg=./testdata/covered,../../tail"} {
		profile := filepath.Join(t.TempDir(), "profile")
		output, err := exec.CommandContext(t.Context(),
			"go", "test", "-count=1", flag, "-coverprofile="+profile, "./testdata/covered").CombinedOutput()
		text, _ := os.ReadFile(profile)
		if err != nil || !regexp.MustCompile(`covered\.go:\S+ 1 1\n`).Match(text) {
			t.Errorf("%s: %v:\n%s%s", flag, err, output, text)
		}
	}
}
