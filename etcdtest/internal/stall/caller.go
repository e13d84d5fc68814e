package stall

import (
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/lists"
)

// Caller returns the innermost lines of the program in the calling goroutine, or "" if there is none.
func Caller() string { return callerSite().lines }

// CallerFrames is like Caller, but returns all frames of the program. The caller must not change them.
func CallerFrames() []goruntime.Frame { return callerSite().frames }

// callerSeparator separates the possible callers of a request.
const callerSeparator = " or "

// JoinCallers combines results of Caller or WatchCallers into one text.
func JoinCallers(callers []string) string { return strings.Join(callers, callerSeparator) }

// SplitCallers is the inverse of JoinCallers.
func SplitCallers(lines string) []string { return strings.Split(lines, callerSeparator) }

// FramesOf returns the frames of a result of Caller or JoinCallers.
func FramesOf(lines string) (frames []goruntime.Frame) {
	for _, one := range SplitCallers(lines) {
		if found, ok := framesByLines.Load(one); ok {
			frames = append(frames, found.([]goruntime.Frame)...)
		}
	}
	return frames
}

// SeenFrames returns the frames of all those results so far, in no particular order.
func SeenFrames() (frames []goruntime.Frame) {
	for _, found := range framesByLines.Range {
		frames = append(frames, found.([]goruntime.Frame)...)
	}
	return frames
}

// IsInKeepAliveOnce reports whether the calling goroutine is in that method of clientv3.
func IsInKeepAliveOnce() bool { return callerSite().isInKeepAliveOnce }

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
type stack [80]uintptr

// site describes a stack.
type site struct {
	frames                       []goruntime.Frame
	lines                        string
	recorded                     steps.Site
	isInWatch, isInKeepAliveOnce bool
}

// sites holds the site of each stack so far, because looking up its frames is slow.
var sites, framesByLines sync.Map

// callerSite describes the stack of the code that has called a function of this package.
func callerSite() site {
	var s stack
	runtime.Callers(3, s[:])
	return s.site()
}

func (s *stack) site() site {
	if known, ok := sites.Load(*s); ok {
		return known.(site)
	}

	g := goruntime.FromCallers(slices.Clone(s[:]))
	found := site{
		frames:            programFrames(g.Frames),
		lines:             formatLines(g.Frames),
		isInWatch:         g.Calls(etcdClient + "v3.(*watcher).Watch"),
		isInKeepAliveOnce: g.Calls(etcdClient + "v3.(*lessor).KeepAliveOnce"),
	}
	found.recorded = newSite(found.lines, skipWrappers(found.frames, clientCall(g.Frames)))
	found.recorded.Recipe = recipeOf(g.Frames)
	framesByLines.Store(found.lines, found.frames)
	sites.Store(*s, found)
	return found
}

// programFrames returns the lines of the program in a stack. It skips the program's gRPC interceptors, which are the
// same for all requests, and the repetitions of a recursion.
func programFrames(all []goruntime.Frame) (frames []goruntime.Frame) {
	entry := slices.IndexFunc(all, func(f goruntime.Frame) bool {
		return strings.HasPrefix(f.Function, "google.golang.org/grpc.(*ClientConn).")
	})
	for _, f := range all[entry+1:] {
		if isProgram(f) && !slices.Contains(frames, f) {
			frames = append(frames, f)
		}
	}
	return frames
}

// maxLines limits the lines that identify a call site.
const maxLines = 5

// formatLines returns the innermost lines of the program, so that calls through a wrapper differ.
func formatLines(all []goruntime.Frame) string {
	frames := programFrames(all)
	return FormatFrames(lists.First(frames, maxLines))
}

// FrameSeparator separates the frames in a result of FormatFrames.
const FrameSeparator = " ← "

// FormatFrames returns a text such as "registry.go:88 ← 61 ← app_test.go:30".
func FormatFrames(frames []goruntime.Frame) string {
	var lines []string
	for i, f := range frames {
		if i > 0 && f.File == frames[i-1].File {
			lines = append(lines, fmt.Sprint(f.Line))
		} else {
			lines = append(lines, fmt.Sprint(path.Base(f.File), ":", f.Line))
		}
	}
	return strings.Join(lines, FrameSeparator)
}
