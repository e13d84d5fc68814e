package rafttest

import (
	"cmp"
	"maps"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// inspector reads the variables of a client or an incarnation of a member, and where its goroutines are. That is
// slow, so only a run that will be reported has inspectors. No verdict depends on them. The methods accept nil.
type inspector struct {
	node *Node

	mu sync.Mutex
	// roots has the structs to read, once the member has started.
	roots []any
	// values has the last reading of each variable, and commands that of each log.
	values   map[string]string
	commands map[string][]string
	// unlocks has the last Unlock of each goroutine that is known to belong to the member.
	unlocks map[int]locks.Stack
	// reader is the goroutine that has made the last reading, at the time readAt.
	reader int
	readAt time.Duration
}

func hasRaceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// attach begins to read the variables of roots.
func (i *inspector) attach(roots ...any) {
	if i == nil {
		return
	}

	i.mu.Lock()
	i.roots = roots
	if d, ok := cmp.Or(roots...).(interface{ drivenCore() any }); ok {
		i.roots = []any{d.drivenCore()}
	}
	i.mu.Unlock()
	i.read(locks.Stack{})
}

// onLock reads at both ends of a critical section, so that an Unlock is shown only with the changes since the Lock.
func (i *inspector) onLock(isUnlock bool) {
	stack := locks.Callers()
	if failure.InPersister(stack) {
		return
	}

	if isUnlock {
		i.mu.Lock()
		i.unlocks[goruntime.CurrentID()] = stack
		i.mu.Unlock()
	}
	i.read(stack)
}

// read records the variables that differ from the last reading. stack is the code that has changed them, and is empty
// if that is not known.
func (i *inspector) read(stack locks.Stack) {
	if i == nil || i.node.hasCrashed() {
		return
	}
	i.mu.Lock()
	defer i.mu.Unlock()

	// If another goroutine has read last, or time has passed, other code may have made the changes.
	c := i.node.cluster
	id := goruntime.CurrentID()
	if id != i.reader || c.now() != i.readAt {
		stack = locks.Stack{}
	}
	i.reader = id
	i.readAt = c.now()

	var changes []trace.Change
	old := i.values
	i.values = make(map[string]string, len(old))
	for _, v := range message.ReadVariables(i.roots...) {
		for i.values[v.Name] != "" { // a server and its Raft may use the same name
			v.Name += "'"
		}
		i.values[v.Name] = v.Value
		if v.Value != old[v.Name] {
			moved := i.movedCommands(v)
			changes = append(changes, trace.Change{Name: v.Name, Old: old[v.Name], New: v.Value, Commands: moved})
		}
		delete(old, v.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(old)) {
		changes = append(changes, trace.Change{Name: name, Old: old[name]})
	}

	if len(changes) > 0 {
		c.recorder.add(&trace.Event{
			At: c.now(), Kind: trace.Changed, Member: i.node.id, Changes: changes, Code: failure.Lines(stack),
		})
	}
}

// movedCommands returns the commands that a log has gained or lost since its last reading.
func (i *inspector) movedCommands(v message.Variable) []string {
	if i.node.cluster.isService() { // no finding names the commands of a service, and its log can be long
		return nil
	}
	before := i.commands[v.Name]
	after := slices.Sorted(slices.Values(v.Commands()))
	i.commands[v.Name] = after
	return slices.Concat(without(before, after), without(after, before))
}

// without returns the elements of list that sorted lacks.
func without(list, sorted []string) []string {
	return lists.Without(list, func(s string) bool {
		_, found := slices.BinarySearch(sorted, s)
		return found
	})
}

// callers returns the lines of the code under test in the calling goroutine, which belongs to the member.
func (i *inspector) callers() []string {
	if i == nil {
		return nil
	}

	i.mu.Lock()
	defer i.mu.Unlock()
	i.unlocks[goruntime.CurrentID()] = locks.Stack{}
	return failure.Lines(locks.Callers())
}

// call calls f, which calls a method of the member. It returns the lines of that method's last Unlock, which is usually
// where it has returned, or else of its declaration.
func (i *inspector) call(method string, f func()) []string {
	i.callers()
	f()
	if i == nil {
		return nil
	}

	i.mu.Lock()
	defer i.mu.Unlock()
	var lines []string
	if id := goruntime.CurrentID(); id != 0 {
		lines = failure.Lines(i.unlocks[id])
	}
	for _, root := range i.roots {
		if len(lines) == 0 {
			lines = failure.Declaration(root, method)
		}
	}
	return lines
}

// blocked returns where the member's known goroutines are, once for each line.
func (i *inspector) blocked() (events []*trace.Event) {
	if i == nil {
		return nil
	}

	i.mu.Lock()
	defer i.mu.Unlock()
	all, _ := goruntime.Goroutines() // without stacks, there are no such events
	slices.SortFunc(all, func(a, b goruntime.Goroutine) int { return a.ID - b.ID })
	for _, g := range all {
		e := failure.Blocked(i.node.id, g)
		isRepeated := slices.ContainsFunc(events, func(o *trace.Event) bool { return slices.Equal(o.Code, e.Code) })
		if _, isOwn := i.unlocks[g.ID]; isOwn && len(e.Code) > 0 && !isRepeated {
			events = append(events, e)
		}
	}
	return events
}
