package simtest

import (
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// stock counts items, and saves them in a file. variant selects a mistake, or an unusual way to be correct.
type stock struct {
	counts       map[string]int
	dir, variant string
	// unsaved has the items that have changed since the last snapshot.
	unsaved map[string]bool
	stop    chan struct{}
	mu      sync.RWMutex
}

type order struct {
	Item  string
	Count int
}

// bestBefore lies between the simulated clocks.
var bestBefore = time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC)

func stockFSM(variant string) FSM[*stock, *order] {
	return FSM[*stock, *order]{
		OnDisk: strings.Contains(variant, "disk"),
		New:    func(dir string) (*stock, error) { return openStock(dir, variant) },
		Close:  func(s *stock) error { s.mu.Lock(); close(s.stop); return nil },
		Command: func(r *rand.Rand, s *stock) *order {
			o := &order{Item: string(rune('a' + r.IntN(3))), Count: r.IntN(3)}
			if variant == "stale read" {
				o.Count = s.counts[o.Item] + 1
			}
			return o
		},
		Apply:    (*stock).apply,
		State:    func(s *stock) any { return s.counts },
		Snapshot: (*stock).snapshot,
		Restore:  (*stock).restore,
	}
}

func openStock(dir, variant string) (*stock, error) {
	s := &stock{counts: map[string]int{}, dir: dir, variant: variant, stop: make(chan struct{})}
	if variant == "ticker" {
		go func() {
			for ticks := time.Tick(time.Second); ; {
				select {
				case <-ticks:
				case <-s.stop:
					return
				}
			}
		}()
	}

	file, err := os.Open(dir + "/counts")
	if err != nil {
		return s, nil
	}
	return s, errors.Join(gob.NewDecoder(file).Decode(&s.counts), file.Close())
}

func (s *stock) write() error {
	if !strings.Contains(s.variant, "disk") || s.variant == "forgets the disk" {
		return nil
	}
	file, err := os.Create(s.dir + "/counts")
	return errors.Join(err, gob.NewEncoder(file).Encode(s.counts), file.Close())
}

func (s *stock) apply(index uint64, o *order) any {
	s.mu.Lock()
	result := s.applyLocked(index, o) // a panic leaves it locked
	s.mu.Unlock()
	return result
}

func (s *stock) applyLocked(index uint64, o *order) any {
	switch {
	case s.variant == "rejects all":
		return errors.New("unknown item")
	case s.variant == "modifies commands":
		o.Count++
	case s.variant == "stale read" && o.Count != s.counts[o.Item]+1:
		panic("too many")
	case s.variant == "private result":
		return struct{ hidden int }{}
	case s.variant == "clock" && time.Now().After(bestBefore):
		return errors.New("expired")
	case s.variant == "map order" && o.Count == 0:
		for item := range s.counts {
			o = &order{item, o.Count}
		}
	}

	switch {
	case s.variant == "idempotent":
		s.counts[o.Item] = int(index)
	case s.variant == "stale read":
		s.counts[o.Item] = o.Count
	case o.Count == 0:
		delete(s.counts, o.Item)
	default:
		s.counts[o.Item] += o.Count
	}
	if s.unsaved != nil {
		s.unsaved[o.Item] = true
	}
	return []any{"\xff" + o.Item, s.counts[o.Item], s.write()}
}

func (s *stock) snapshot() (func(*Sink) error, error) {
	counts := maps.Clone(s.counts)
	switch s.variant {
	case "live snapshot", "idempotent":
		counts = s.counts
	case "loses an item":
		delete(counts, "c")
	case "prunes":
		delete(s.counts, "c")
	case "saves only changes":
		maps.DeleteFunc(counts, func(item string, _ int) bool { return s.unsaved != nil && !s.unsaved[item] })
		s.unsaved = map[string]bool{}
	case "saves only fresh items":
		if time.Now().After(bestBefore) {
			clear(counts)
		}
	case "locks":
		s.mu.RLock()
		return func(w *Sink) error {
			defer s.mu.RUnlock()
			defer w.Cancel() //nolint:errcheck // it does nothing after Close
			return errors.Join(gob.NewEncoder(w).Encode(s.counts), w.Close())
		}, nil
	case "fails":
		return nil, errors.ErrUnsupported
	}
	return func(w *Sink) error { return gob.NewEncoder(w).Encode(counts) }, nil
}

func (s *stock) restore(r io.ReadCloser) error {
	if s.variant != "merges" {
		clear(s.counts)
	}
	err := gob.NewDecoder(r).Decode(&s.counts)
	if s.variant == "restores past the disk" {
		return err
	}
	return errors.Join(err, s.write())
}

func TestCorrectFSMsPass(t *testing.T) {
	for _, variant := range []string{"plain", "on disk", "idempotent", "ticker", "locks"} {
		t.Run(variant, func(t *testing.T) { stockFSM(variant).Test(t, Seeds(depth.Count(3, 50))) })
	}
}

// auditStock returns the first finding in 20 seeds.
func auditStock(t *testing.T, variant string) (finding string) {
	for seed := uint64(0); seed < 20 && finding == ""; seed++ {
		a, script := stockFSM(variant).newAuditor(seed, newProbe(), t.TempDir()), randomScript(seed)
		if finding = a.auditClock(t, script); finding == "" {
			finding = a.try(a.treatments(), script)
		}
	}
	return finding
}

// Each treatment has a mistake that all the earlier ones miss. Later ones may build on it, and so find it too.
func TestEachTreatmentFindsItsMistake(t *testing.T) {
	variants := []string{
		"map order", "clock", "prunes", "forgets the disk", "loses an item", "restores past the disk",
		"saves only changes", "merges", "live snapshot", "saves only fresh items",
	}
	list := (&auditor{abilities: inLibrary | onDisk | withClock}).treatments()
	if len(list) != len(variants) {
		t.Fatalf("there are %d treatments", len(list))
	}

	for i, variant := range variants {
		headline, evidence, _ := strings.Cut(auditStock(t, variant), "\n")
		want := strings.ReplaceAll(list[i].finding, "Save", "Snapshot")
		if !strings.HasSuffix(headline, want) || strings.Count(evidence, "Apply(") > 4 {
			t.Errorf("%s: got %s\n%s\nwant %q, with few calls", variant, headline, evidence, want)
		}
	}
}

func TestFSMReports(t *testing.T) {
	var reports []string
	for _, variant := range []string{
		"merges", "live snapshot", "saves only fresh items", "restores past the disk",
		"stale read", "fails", "modifies commands", "private result",
	} {
		lines := strings.Split(auditStock(t, variant), "\n")
		isStackFrame := func(line string) bool { return strings.Contains(line, "_test.go:") }
		reports = append(reports, fmt.Sprintln(strings.Join(slices.DeleteFunc(lines, isStackFrame), "\n")))
	}
	golden.Check(t, "testdata/fsm.txt", strings.Join(reports, "\n"))
}

// A snapshot that has only the time until a deadline moves it, unless no time passes until the restore.
func TestTimePassesBeforeARestore(t *testing.T) {
	f := FSM[*time.Time, time.Time]{
		New:     func(string) (*time.Time, error) { return new(bestBefore), nil },
		Command: func(r *rand.Rand, _ *time.Time) time.Time { return bestBefore.AddDate(0, 0, r.IntN(9)) },
		Apply:   func(deadline *time.Time, _ uint64, next time.Time) any { *deadline = next; return nil },
		State:   func(deadline *time.Time) any { return deadline.Round(time.Minute) },
		Snapshot: func(deadline *time.Time) (func(*Sink) error, error) {
			left := time.Until(*deadline)
			return func(w *Sink) error { return gob.NewEncoder(w).Encode(left) }, nil
		},
		Restore: func(deadline *time.Time, r io.ReadCloser) error {
			var left time.Duration
			err := gob.NewDecoder(r).Decode(&left)
			*deadline = time.Now().Add(left).In(time.FixedZone("elsewhere", 3600))
			return err
		},
	}
	finding := f.newAuditor(0, newProbe(), t.TempDir()).auditClock(t, randomScript(0))
	if !strings.Contains(finding, "under a later clock\n") {
		t.Errorf("got %q", finding)
	}
}

// TestMistaken fails, for TestVerdictsOnMachines, if BUG names a mistake.
func TestMistaken(t *testing.T) {
	bug, ok := os.LookupEnv("BUG")
	switch {
	case !ok:
	case bug == "deadlines from Now", bug == "unknown commands":
		Run(t, tokenConfig(bug), Seeds(3))
	case bug == "fatal":
		f := stockFSM("plain")
		f.State = func(*stock) any { t.Fatal("wrong"); return nil }
		f.Test(t)
	default:
		stockFSM(bug).Test(t, Seeds(3))
	}
}

func TestVerdictsOnMachines(t *testing.T) {
	for bug, want := range map[string]string{
		"rejects all":        "nothing was tested",
		"clock":              `fsm_test.go:\d+: seed 0: ` + clockFinding + `(?s:.*)To reproduce: .*-castaway.seed=0`,
		"fatal":              `State\(\) calls runtime.Goexit`,
		"deadlines from Now": clockFinding,
		"unknown commands":   "nothing was tested, because no command changed",
	} {
		out, _ := runInjected(t, bug, "^TestMistaken$")
		if !regexp.MustCompile(want).MatchString(out) || crashLine.MatchString(out) {
			t.Errorf("%s: there is no %s in\n%s", bug, want, out)
		}
	}

	out, _ := runInjected(t, "merges", "^TestMistaken$", "-castaway.seeds=20", "-castaway.shard=1/2", "-test.v")
	if strings.Contains(out, "seed=0") || !strings.Contains(out, "seed=1") {
		t.Errorf("the second shard prints\n%s", out)
	}
}

// tokens is a state machine for Run that expires tokens by its own clock. Its snapshots lose the field issued.
type tokens struct {
	deadline string
	issued   int
}

func (m *tokens) Apply(command string) string {
	if deadline, ok := strings.CutPrefix(command, "issue "); ok {
		m.deadline = deadline
		m.issued++
	} else if deadline, err := time.Parse(time.RFC3339, m.deadline); err == nil && deadline.Before(time.Now()) {
		m.deadline = ""
	}
	return ""
}

func (m *tokens) Query(string) string         { return m.deadline }
func (m *tokens) Save() string                { return m.deadline }
func (m *tokens) Clone() machine.StateMachine { return new(*m) }

func (*tokens) Restore(state string) (machine.StateMachine, error) {
	return &tokens{deadline: state}, nil
}

func tokenConfig(variant string) func(uint64) raftsim.Config {
	command := func(turn *raftsim.Turn, n int) string {
		if variant == "unknown commands" || (variant == "deadlines from Now" && n%2 == 0) {
			return "expire"
		}
		return "issue " + Now(turn).Add(time.Second).Format(time.RFC3339)
	}
	return func(seed uint64) raftsim.Config {
		c := raftsim.DefaultConfig(3)
		c.Seed, c.Machine = seed, &tokens{}
		c.Clients = []raftsim.Client{{Name: "ann", Workload: &workload.Commands{Command: command}, Timeout: unit.Second}}
		return c
	}
}

func TestFieldsThatNoResultShowsAreNamed(t *testing.T) {
	r := runner{config: tokenConfig("never expires")}
	w, err := simulate(new(r.newCase(0)), newProbe())
	if got := r.newMachineSubject(0, newProbe()).unsavedFields(w); err != nil || !slices.Equal(got, []string{"m.issued"}) {
		t.Errorf("got %v, %v", got, err)
	}
}
