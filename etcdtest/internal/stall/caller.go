package stall

import (
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// Caller returns the innermost lines of the program in the calling goroutine, or "" if there is none.
func Caller() string {
	var s stack
	runtime.Callers(2, s[:])
	return s.site().lines
}

// IsInKeepAliveOnce reports whether the calling goroutine is in that method of clientv3.
func IsInKeepAliveOnce() bool {
	var s stack
	runtime.Callers(2, s[:])
	return s.site().isInKeepAliveOnce
}

// WatchCallers is like Caller, for a request that clientv3 sends on behalf of a goroutine that is in its method Watch.
// There may be several.
func WatchCallers() (lines []string) {
	var records []runtime.StackRecord
	n := runtime.NumGoroutine()
	for isComplete := false; !isComplete; {
		records = make([]runtime.StackRecord, n+10)
		n, isComplete = runtime.GoroutineProfile(records)
	}

	for i := range n {
		var s stack
		copy(s[:], records[i].Stack())
		if found := s.site(); found.isInWatch && found.lines != "" {
			lines = append(lines, found.lines)
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// stack holds program counters, the innermost first, and then zeros.
type stack [48]uintptr

// site describes a stack.
type site struct {
	lines                        string
	isInWatch, isInKeepAliveOnce bool
}

// sites holds the site of each stack so far, because looking up its frames is slow.
var sites sync.Map

func (s *stack) site() site {
	if known, ok := sites.Load(*s); ok {
		return known.(site)
	}

	g := goruntime.FromCallers(slices.Clone(s[:]))
	found := site{
		lines:             formatLines(g.Frames),
		isInWatch:         g.Calls(etcdClient + "v3.(*watcher).Watch"),
		isInKeepAliveOnce: g.Calls(etcdClient + "v3.(*lessor).KeepAliveOnce"),
	}
	sites.Store(*s, found)
	return found
}

// formatLines returns the innermost lines of the program, so that calls through a wrapper differ. It skips the
// program's gRPC interceptors, which are the same for all requests.
func formatLines(frames []goruntime.Frame) string {
	const maxLines = 5
	entry := slices.IndexFunc(frames, func(f goruntime.Frame) bool {
		return strings.HasPrefix(f.Function, "google.golang.org/grpc.(*ClientConn).")
	})

	var lines []string
	var lastFile string
	for _, f := range frames[entry+1:] {
		switch {
		case !isProgram(f) || len(lines) == maxLines:
		case f.File == lastFile:
			lines = append(lines, fmt.Sprint(f.Line))
		default:
			lines, lastFile = append(lines, fmt.Sprint(path.Base(f.File), ":", f.Line)), f.File
		}
	}
	return strings.Join(lines, " ← ")
}
