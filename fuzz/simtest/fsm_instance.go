package simtest

import (
	"bytes"
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/internal/statediff"
)

// fsmSubject is an FSM in one seed.
type fsmSubject[M, C any] struct {
	FSM[M, C]
	seed  uint64
	probe *probe
	// root holds the directories of the instances.
	root string
	// log has the commands that the latest first instance has chosen. A script only names their indexes, so a shorter
	// one still has commands that Command can return in that state.
	log map[uint64]entry[C]
}

// entry is a command, and its text at the time when it was chosen.
type entry[C any] struct {
	command C
	text    string
}

func (f FSM[M, C]) newAuditor(seed uint64, p *probe, root string) *auditor {
	a := &auditor{subject: &fsmSubject[M, C]{FSM: f, seed: seed, probe: p, root: root}, probe: p, abilities: inLibrary}
	if f.OnDisk {
		a.abilities |= onDisk
	}
	return a
}

func (f *fsmSubject[M, C]) newInstance(script []step, isSecond bool) instance {
	if !isSecond {
		f.log = map[uint64]entry[C]{}
	}

	x := &fsmInstance[M, C]{fsmSubject: f}
	if isSecond && slices.ContainsFunc(script, func(s step) bool { return s.statement == fallBehind }) {
		// Only one instance may exist, so the one that sends the snapshots lives first.
		leader := &fsmInstance[M, C]{fsmSubject: f, isLeader: true}
		for _, s := range append(slices.Clip(script), step{statement: finish}) {
			leader.execute(s) // after a failure, the snapshots are missing
		}
		x.sent = leader.sent
		if leader.failure != "" {
			return leader
		}
	}
	return x
}

func (f *fsmSubject[M, C]) describe(d *difference, cause *treatment) string {
	last := len(d.script) - 1
	calls := func(x *execution) string {
		instance, _ := x.instance.(*fsmInstance[M, C])
		lines := cmp.Or(strings.Join(instance.calls, "\n"), "New()")
		return "\nA new instance gets these calls:\n" + indent(lines) + "\n"
	}
	for _, x := range []*execution{d.first, d.second} {
		if failure := x.failureAt(last); failure != "" {
			return "the state machine fails" + calls(x) + failure
		}
	}

	what := "State()"
	if d.script[last].statement == apply {
		what = "The last result"
	}
	want, got := statediff.Excerpts(d.first.results[last], d.second.results[last])
	outcome := what + " differs from that of an instance that has only applied each command once:\n" +
		indent("want: "+want+"\ngot:  "+got)

	finding := strings.ReplaceAll(cause.finding, "Save", "Snapshot")
	if cause == repetition {
		finding = "the state machine " + finding
	}
	return finding + calls(d.second) + outcome + "\nUsual causes: " + cause.advice + "."
}

// fsmInstance executes a script on an FSM, which it creates for the first call. Both query and save call State.
type fsmInstance[M, C any] struct {
	*fsmSubject[M, C]
	m      M
	dir    string
	isOpen bool
	// hasClock is set from the first wait, which only a simulated clock has.
	hasClock bool
	// hasNewCommand is set from a command until the next snapshot or restore. Libraries take no snapshot without one.
	hasNewCommand bool

	// From fallBehind or persistLate until the next checkpoint, detour is that statement, and detoured has the indexes
	// of the commands.
	detour   statement
	detoured []uint64
	persist  func() []byte
	// unblock persists the last snapshot early, from any goroutine.
	unblock func()
	// A leader doesn't fall behind, but adds the snapshots to sent with which another instance catches up.
	isLeader bool
	sent     [][]byte

	// calls lists what the user's code has been asked to do, except for State.
	calls       []string
	failure     string
	hasPanicked bool
}

// errFailed is the panic that ends a step once fsmInstance.failure is set.
var errFailed = errors.New("simtest: the step has failed")

func (x *fsmInstance[M, C]) execute(s step) (result, failure string) {
	defer func() {
		if problem := recover(); problem != nil && x.failure == "" {
			x.failure, x.hasPanicked = cmp.Or(x.probe.lastFailure, fmt.Sprint(problem)), true
		}
		failure = x.failure
	}()

	switch {
	case s.statement == finish:
		defer os.RemoveAll(x.dir) //nolint:errcheck // the test removes the root anyway
		if x.hasPanicked {        // it may still hold a lock that Close needs
			break
		}
		if x.detour == persistLate { // Close may wait for the snapshot
			x.persist()
		}
		x.close()
		for _, e := range x.log {
			if x.failure == "" && formatCommand(e.command) != e.text {
				x.failure = "It has modified a command, which the next instance needs. Encode or copy it in Apply."
			}
		}
	case x.failure != "":
	case waits[s.statement] > 0:
		x.wait(s.statement)
	default:
		if x.dir == "" {
			x.open("")
		}
		return x.executeOpen(s), ""
	}
	return "", ""
}

func (x *fsmInstance[M, C]) executeOpen(s step) string {
	index, _ := strconv.ParseUint(s.argument, 10, 64)
	isBehind := x.detour == fallBehind && !x.isLeader && len(x.detoured) > 0

	switch s.statement {
	case choose:
		x.entry(index)
	case apply:
		if x.detour != "" {
			x.detoured = append(x.detoured, index)
		}
		if x.detour == fallBehind && !x.isLeader {
			x.note("// misses Apply(%d, %s)", index, x.entry(index).text)
			return unknownResult
		}
		return x.apply(index)
	case query:
		if isBehind {
			return unknownResult
		}
		return x.state()
	case save:
		x.endDetour()
		return x.state()
	case restart:
		x.note("Close(); New(the same directory)")
		x.open(x.dir)
	case fallBehind:
		x.detour = fallBehind
	default:
		if x.hasNewCommand {
			x.useSnapshot(s.statement)
		}
	}
	return ""
}

// useSnapshot executes a statement that begins with a snapshot.
func (x *fsmInstance[M, C]) useSnapshot(s statement) {
	persist := x.snapshot()
	switch s {
	case snapshotAside:
		persist()
	case restoreFresh:
		x.restoreIntoNew(persist())
	case persistLate:
		x.detour, x.persist = persistLate, persist
	default:
		panic("simtest: an FSM can't execute " + string(s))
	}
}

// endDetour brings the instance back to the state of one that has applied each command once.
func (x *fsmInstance[M, C]) endDetour() {
	switch {
	case x.detour == persistLate:
		x.detour = ""
		x.restoreIntoNew(x.persist())
		for _, index := range x.detoured {
			x.apply(index) // no client waits for the result, so a snapshot may be ahead if commands are idempotent
		}
	case len(x.detoured) == 0:
	case x.isLeader:
		x.sent = append(x.sent, x.snapshot()())
	default:
		x.restore("a snapshot from a member that has missed nothing", x.sent[0])
		x.sent = x.sent[1:]
	}
	x.detour, x.detoured = "", nil
}

// wait lets time pass. Once there has been an instance, its goroutines may tick all the while, so only minutes pass.
func (x *fsmInstance[M, C]) wait(s statement) {
	x.hasClock = true
	pause := waits[s]
	if x.dir != "" {
		pause = min(pause, 10*time.Minute+waits[waitSecond])
		x.note("// %v pass", pause.Round(time.Second))
	} else {
		x.note("%s", s)
	}
	time.Sleep(pause)
}

// open replaces the machine with a new one in dir, or in an empty directory if dir is "".
func (x *fsmInstance[M, C]) open(dir string) {
	x.close()
	x.call("New", func() (err error) {
		if dir == "" {
			_ = os.RemoveAll(x.dir) // as in execute
			if x.dir, err = os.MkdirTemp(x.root, ""); err != nil {
				return err
			}
		}
		x.m, err = x.New(x.dir)
		return err
	})
	x.isOpen = true
}

func (x *fsmInstance[M, C]) close() {
	wasOpen := x.isOpen
	x.isOpen = false
	if wasOpen && x.Close != nil {
		x.call("Close", func() error { return x.Close(x.m) })
	}
}

// entry returns the command with the given index, and chooses it if no instance has done that yet.
func (x *fsmInstance[M, C]) entry(index uint64) entry[C] {
	e, isChosen := x.log[index]
	if !isChosen {
		x.call("Command", func() error {
			e.command = x.Command(rand.New(rand.NewPCG(x.seed, index)), x.m)
			e.text = formatCommand(e.command)
			return nil
		})
		x.log[index] = e
	}
	return e
}

func (x *fsmInstance[M, C]) apply(index uint64) (result string) {
	e := x.entry(index)
	x.note("Apply(%d, %s)", index, e.text)
	x.hasNewCommand = true
	if x.detour == persistLate {
		const patience = 250 * time.Millisecond
		defer time.AfterFunc(patience, x.unblock).Stop()
	}

	x.call("Apply", func() (err error) {
		result, err = render(x.Apply(x.m, index, e.command))
		return err
	})
	return result
}

func (x *fsmInstance[M, C]) state() (state string) {
	x.call("State", func() (err error) {
		state, err = render(x.State(x.m))
		return err
	})
	return state
}

func (x *fsmInstance[M, C]) snapshot() (persist func() []byte) {
	var write func(*Sink) error
	x.note("persist := Snapshot()")
	x.call("Snapshot", func() (err error) {
		write, err = x.Snapshot(x.m)
		return err
	})
	x.hasNewCommand = false

	// Apply may wait for an open snapshot, as it can with hashicorp/raft, which persists in another goroutine.
	var sink Sink
	writeOnce := sync.OnceValue(func() error { return write(&sink) })
	x.unblock = func() {
		defer func() { _ = recover() }() // the next call of writeOnce panics again
		_ = writeOnce()
	}

	return func() []byte {
		x.note("persist(snapshot)")
		x.call("persist", writeOnce)
		return sink.data.Bytes()
	}
}

func (x *fsmInstance[M, C]) restoreIntoNew(snapshot []byte) {
	x.close()
	if x.hasClock {
		x.wait(waitYear)
	}
	x.note("New()")
	x.open("")
	x.restore("snapshot", snapshot)
}

func (x *fsmInstance[M, C]) restore(name string, snapshot []byte) {
	x.note("Restore(%s)", name)
	x.call("Restore", func() error { return x.Restore(x.m, io.NopCloser(bytes.NewReader(snapshot))) })
	x.hasNewCommand = false
}

func (x *fsmInstance[M, C]) note(format string, args ...any) {
	x.calls = append(x.calls, fmt.Sprintf(format, args...))
}

// call runs f, which calls the user's function with that name, and ends the step if it fails.
func (x *fsmInstance[M, C]) call(name string, f func() error) {
	var err error
	x.probe.call(func() { err = f() }, name)
	if err != nil {
		x.failure = cmp.Or(x.failure, fmt.Sprintf("%s fails: %v", name, err))
		panic(errFailed)
	}
}

// renderOptions make equal values look alike, and keep what JSON would drop or refuse.
var renderOptions = json.JoinOptions(json.Deterministic(true), json.WithMarshalers(json.JoinMarshalers(
	json.MarshalFunc(func(err error) ([]byte, error) { return marshalText(err.Error()) }),
	json.MarshalFunc(func(b []byte) ([]byte, error) { return marshalText(string(b)) }),
	json.MarshalFunc(marshalText),
	json.MarshalFunc(func(t time.Time) ([]byte, error) { return t.UTC().MarshalJSON() }),
	json.MarshalFunc(func(d time.Duration) ([]byte, error) { return json.Marshal(d.String()) }),
)))

// marshalText returns s as a JSON string. Bytes that aren't text become a Go literal first, so none is lost.
func marshalText(s string) ([]byte, error) {
	if !utf8.ValidString(s) {
		s = strconv.Quote(s)
	}
	return json.Marshal(s)
}

// render returns a text that is equal for equal values.
func render(v any, options ...json.Options) (string, error) {
	if s, isString := v.(string); isString {
		return s, nil
	}
	text, err := json.Marshal(v, append(options, renderOptions)...)
	if err != nil {
		return "", fmt.Errorf("a %T can't be compared as JSON, so return a string instead: %w", v,
			cmp.Or(errors.Unwrap(err), err))
	}
	return string(text), nil
}

// readable returns s, or a Go literal for it if it isn't one line of text.
func readable(s string) string {
	if strconv.CanBackquote(s) {
		return s
	}
	return strconv.Quote(s)
}

// formatCommand returns a command in the form that its author is most likely to recognize.
func formatCommand(command any) string {
	switch c := command.(type) {
	case string:
		return readable(c)
	case []byte:
		return readable(string(c))
	case fmt.Stringer:
		return readable(c.String())
	}
	// Unlike %+v, this follows pointers.
	if text, err := render(command, json.OmitZeroStructFields(true)); err == nil {
		return text
	}
	return fmt.Sprintf("%+v", command)
}
