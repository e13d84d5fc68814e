package stall

import (
	"regexp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/lists"
)

// CallOrigin is like Caller, but returns everything that a record needs to know about the caller.
func CallOrigin(client string) steps.Origin {
	return steps.Origin{Client: client, Site: callerSite().recorded, Goroutine: goruntime.CurrentID()}
}

// SiteOf returns the call site for a result of JoinCallers. It has no Lines if there are several callers.
func SiteOf(lines string) steps.Site {
	found, _ := framesByLines.Load(lines)
	frames, _ := found.([]goruntime.Frame)
	return newSite(lines, frames)
}

func newSite(source string, frames []goruntime.Frame) steps.Site {
	s := steps.Site{Source: source}
	for _, f := range lists.First(frames, maxLines) {
		s.Lines = append(s.Lines, steps.Line{File: f.File, Number: f.Line})
	}
	return s
}

// entryInto returns the function through which the program's innermost line calls the packages with a prefix, without
// that prefix. It returns "" if there is none.
func entryInto(prefix string, all []goruntime.Frame) (name string) {
	for _, f := range all {
		if function, ok := strings.CutPrefix(f.Function, prefix); ok {
			name = function
		} else if name != "" && isProgram(f) {
			break
		}
	}
	return name
}

// recipeOf returns the function of clientv3/concurrency that the program's innermost line calls, or "".
func recipeOf(all []goruntime.Frame) string {
	name := entryInto(etcdClient+"v3/concurrency.", all)
	if strings.Contains(strings.ToUpper(name), steps.STM) { // NewSTM works in a goroutine with only private functions
		return steps.STM
	}
	return strings.NewReplacer("(*", "", ")", "").Replace(name)
}

// clientCall returns the name of the function or method of etcd's client that the program calls, such as "Put", or "".
func clientCall(all []goruntime.Frame) string {
	name := entryInto(etcdClient, all)
	return name[strings.LastIndex(name, ".")+1:]
}

var opConstructor = regexp.MustCompile(`\bOp(Get|Put|Delete|Txn)\(`)

// skipWrappers removes the innermost frames if they only pass along a request or a method that a caller chose, as retry
// helpers do. It keeps all frames if no line of source names the call.
func skipWrappers(frames []goruntime.Frame, call string) []goruntime.Frame {
	i := slices.IndexFunc(frames, func(f goruntime.Frame) bool {
		if call == "Do" {
			return opConstructor.MatchString(f.Source())
		}
		return strings.Contains(f.Source(), call)
	})
	return frames[max(i, 0):]
}
