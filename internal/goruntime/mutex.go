package goruntime

import (
	_ "embed" // for claims.go.txt
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"time"
	"unsafe"
)

//go:embed claims.go.txt
var claimsSource []byte

// runtimeSource is what claimsSource needs from the runtime.
const runtimeSource = `package runtime

import "unsafe"

func CastawayGoroutine() (id uint64, labels unsafe.Pointer) { return getg().goid, getg().labels }

func CastawayBubbleTime() int64 {
	if bubble := getg().bubble; bubble != nil {
		return bubble.now
	}
	return 0
}
`

// mutexEdits are the changes to existing files of the standard library. They keep the line numbers.
var mutexEdits = []struct{ file, pattern, replacement string }{
	// claims.go.txt wraps these methods.
	{"sync/mutex.go", `(?m)^func \(m \*Mutex\) (Lock|TryLock|Unlock)\(`, "func (m *Mutex) plain${1}("},
	{"sync/rwmutex.go", `(?m)(^func \(rw \*RWMutex\) |rw\.w\.)(R?Lock|TryR?Lock|R?Unlock)\(`, "${1}plain${2}("},
	// Which goroutine reaches a mutex first must not be random: neither with -race, nor after simultaneous timers.
	{"runtime/proc.go", `const randomizeScheduler = raceenabled`, "const randomizeScheduler = false"},
	{"runtime/time.go", `t\.rand = cheaprand\(\)`, "t.rand = 0"},
}

// DurableMutexFiles returns the files that give the standard library in goroot durable mutexes, by their paths.
func DurableMutexFiles(goroot string) (map[string][]byte, error) {
	files := map[string][]byte{
		filepath.Join(goroot, "src", "sync", "claims.go"):      claimsSource,
		filepath.Join(goroot, "src", "runtime", "castaway.go"): []byte(runtimeSource),
	}
	for _, edit := range mutexEdits {
		name := filepath.Join(goroot, "src", edit.file)
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}

		pattern := regexp.MustCompile(edit.pattern)
		if !pattern.Match(text) {
			return nil, fmt.Errorf("this version of Castaway does not know %s of %s", edit.file, Release)
		}
		files[name] = pattern.ReplaceAll(text, []byte(edit.replacement))
	}
	return files, nil
}

// claims is nil unless this program was built with DurableMutexFiles.
var claims, _ = any(new(sync.Mutex)).(interface {
	CastawayAbandonClaims()
	CastawayWaits(visit func(waiter, holder claimOwner, nanoseconds int64, stack [32]uintptr))
})

type claimOwner = struct {
	ID     uint64
	Labels unsafe.Pointer
}

// HasDurableMutexes reports whether this program was built with [DurableMutexFiles].
func HasDurableMutexes() bool { return claims != nil }

// AbandonMutexes must be called between two bubbles. The goroutines that are left of the first then count as outside
// the second.
func AbandonMutexes() {
	if HasDurableMutexes() {
		claims.CastawayAbandonClaims()
	}
}

// MutexWait is a durable wait of one goroutine for another.
type MutexWait struct {
	// Waiter and Holder are the [Labels] of the two.
	Waiter, Holder unsafe.Pointer
	// Length is the virtual time that it has lasted, or 0 when seen from outside the bubble.
	Length time.Duration

	stack    [32]uintptr
	waiterID uint64
	// holders has the goroutines for which each waits, by their IDs.
	holders map[uint64][]uint64
}

// CycleLength returns the number of goroutines in the shortest chain of waits from the waiter back to itself, or 0 if
// there is none.
func (w *MutexWait) CycleLength() int {
	distance := map[uint64]int{}
	for queue := []uint64{w.waiterID}; len(queue) > 0; queue = queue[1:] {
		for _, holder := range w.holders[queue[0]] {
			if distance[holder] == 0 {
				distance[holder] = distance[queue[0]] + 1
				queue = append(queue, holder)
			}
		}
	}
	return distance[w.waiterID]
}

// Goroutine returns the innermost frames of the waiter.
func (w *MutexWait) Goroutine() Goroutine { return FromCallers(w.stack[:]) }

// MutexWaits returns the present waits, in no particular order. Without durable mutexes, there are none.
func MutexWaits() (waits []*MutexWait) {
	if !HasDurableMutexes() {
		return nil
	}

	holders := map[uint64][]uint64{}
	claims.CastawayWaits(func(waiter, holder claimOwner, nanoseconds int64, stack [32]uintptr) {
		length := time.Duration(nanoseconds)
		holders[waiter.ID] = append(holders[waiter.ID], holder.ID)
		waits = append(waits, &MutexWait{waiter.Labels, holder.Labels, length, stack, waiter.ID, holders})
	})
	return waits
}
