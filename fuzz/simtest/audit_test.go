package simtest

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
)

// queue is a state machine for the commands of a voter: of four numbers, two add a job and two take one. variant
// selects a mistake, or an unusual way to be correct.
type queue struct {
	Jobs   []string
	Owners map[string]string
	Latest map[string]int
	Stamp  int64

	variant  string
	capacity int
	reads    int
	cache    string
	saved    string
	memo     *string
	buffer   [64]byte
}

var globalStamp int64

// channelPool is like a sync.Pool that never drops an element.
var channelPool = make(chan chan int, 1)

// workerJobs is served by a goroutine of TestQueueVariant.
var workerJobs = make(chan chan int)

func newQueue(variant string) *queue {
	return &queue{Owners: map[string]string{}, Latest: map[string]int{}, variant: variant, capacity: 100, memo: new("")}
}

func (q *queue) Apply(command string) string {
	var name string
	var n int
	_, _ = fmt.Sscan(command, &name, &n)
	if n <= q.Latest[name] {
		return "repeated"
	}
	if q.variant == "rejects gaps" && n > q.Latest[name]+1 {
		panic("gap")
	}
	q.Latest[name] = n
	q.saved = ""
	*q.memo = ""
	if q.variant != "stale cache" {
		q.cache = ""
	}

	switch q.variant {
	case "global":
		globalStamp++
		q.Stamp = globalStamp
	case "date":
		q.Stamp = int64(time.Now().Year())
	case "deadline":
		return fmt.Sprint(time.Now().Year() > 2090)
	case "Goexit":
		runtime.Goexit()
	case "late Goexit":
		if time.Now().Year() > 2090 {
			runtime.Goexit()
		}
	case "nanoseconds":
		q.Stamp = time.Now().UnixNano()
	case "pool":
		if len(channelPool) == 0 {
			channelPool <- make(chan int, 1)
		}
		c := <-channelPool
		c <- n
		n = <-c
		channelPool <- c
	case "worker":
		done := make(chan int)
		workerJobs <- done
		<-done
	case "map order":
		for other := range q.Latest {
			q.Stamp = int64(other[0])
		}
	case "reused buffer":
		return unsafe.String(&q.buffer[0], copy(q.buffer[:], command))
	case "goroutine":
		if n == 1 {
			go func() {
				for {
					time.Sleep(time.Minute)
				}
			}()
		}
	}

	if n%4 < 2 && len(q.Jobs) < q.capacity {
		q.Jobs = append(q.Jobs, command)
		q.Owners[command] = name
		return "added"
	}
	if len(q.Jobs) == 0 {
		return "none"
	}
	job := q.Jobs[0]
	q.Jobs = q.Jobs[1:]
	delete(q.Owners, job)
	return job
}

func (q *queue) Query(string) string {
	q.reads++
	switch q.variant {
	case "shared cache":
		*q.memo = cmp.Or(*q.memo, fmt.Sprint(len(q.Jobs)))
		return *q.memo
	case "Query shows the date":
		return fmt.Sprint(time.Now().Year())
	case "Query sorts":
		slices.Sort(q.Jobs)
	case "Query in map order":
		return fmt.Sprint(slices.Collect(maps.Keys(q.Latest)))
	}
	if q.cache == "" {
		q.cache = fmt.Sprint(len(q.Jobs))
	}
	return q.cache
}

func (q *queue) Clone() machine.StateMachine {
	c := *q
	c.Jobs = slices.Clone(q.Jobs)
	c.Owners = maps.Clone(q.Owners)
	c.Latest = maps.Clone(q.Latest)
	c.cache = ""
	c.saved = ""
	c.memo = new("")
	switch q.variant {
	case "shared cache":
		c.memo = q.memo
	case "shared map":
		c.Owners = q.Owners
	case "shared array":
		c.Jobs = q.Jobs
	case "clipped array":
		c.Jobs = slices.Clip(q.Jobs)
	case "nil for empty":
		c.Jobs = append([]string(nil), q.Jobs...)
	case "forgotten setting":
		c.capacity = 0
	case "nil clone":
		return nil
	case "late nil clone":
		if len(q.Latest) > 0 {
			return nil
		}
	case "Clone panics":
		panic("no copy")
	}
	return &c
}

func (q *queue) Save() string {
	c := *q
	switch q.variant {
	case "forgotten duplicates":
		c.Latest = map[string]int{}
	case "Save shows the date":
		c.Stamp = int64(time.Now().Year())
	case "Save sorts":
		slices.Sort(q.Jobs)
	case "Save panics":
		_ = q.Jobs[0]
	case "Save in map order":
		state, _ := json.Marshal(struct {
			queue
			Clients []string // Restore ignores it, so that the order is the only bug
		}{c, slices.Collect(maps.Keys(q.Latest))})
		return string(state)
	}
	state, _ := json.Marshal(c)
	q.saved = cmp.Or(q.saved, string(state))
	return q.saved
}

func (q *queue) Restore(state string) (machine.StateMachine, error) {
	c := newQueue(q.variant)
	switch q.variant {
	case "drops all":
		return c, nil
	case "expires":
		if time.Now().Year() > 2090 {
			return c, nil
		}
	case "error":
		return nil, errors.ErrUnsupported
	case "nil map":
		defer func() { c.Owners = nil }()
	case "merges":
		c = q
		q.cache = ""
		q.saved = ""
	case "keeps Query's cache":
		c.cache = q.cache
	case "keeps Save's cache":
		c.saved = q.saved
	case "in place":
		*q, c = *c, q
	}
	return c, json.Unmarshal([]byte(state), c)
}

// queueConfig returns the default cluster with a queue.
func queueConfig(variant string) func(uint64) raftsim.Config {
	shared := newQueue(variant)
	return func(seed uint64) raftsim.Config {
		c := raftsim.DefaultConfig(3)
		c.Seed, c.Machine, c.Clients = seed, newQueue(variant), election("")(seed).Clients
		if variant == "one initial map" {
			c.Machine = new(*shared)
		}
		return c
	}
}

// auditQueue returns the first finding in ten seeds.
func auditQueue(t *testing.T, variant string) (finding, detail string) {
	r := runner{config: queueConfig(variant)}
	for seed := uint64(0); seed < 10 && finding == ""; seed++ {
		p := newProbe()
		w, err := simulate(new(r.newCase(seed)), p)
		if err != nil {
			t.Fatal(err)
		}
		a := r.newMachineSubject(seed, p)
		checkClock := func(script []step) string { return a.auditClock(t, script) }
		finding, detail, _ = strings.Cut(a.auditRequests(w, mix.NewSource(seed), checkClock), "\n")
	}
	return finding, detail
}

func clockFindingIn(method string) string {
	return clockFinding + ": it matters when " + method + " is called"
}

func TestAuditNamesTheMethod(t *testing.T) {
	for want, variants := range map[string][]string{
		"Apply is not deterministic":                       {"global", "map order"},
		"Query is not deterministic":                       {"Query in map order"},
		"Save is not deterministic":                        {"Save in map order"},
		clockFindingIn("Apply"):                            {"date", "deadline", "nanoseconds"},
		clockFindingIn("Query"):                            {"Query shows the date"},
		clockFindingIn("Save"):                             {"Save shows the date"},
		"Save and Restore do not preserve the state under": {"expires"},
		"a returned string changes":                        {"reused buffer"},
		"Query changes":                                    {"Query sorts", "stale cache"},
		"Save changes":                                     {"Save sorts"},
		"Save panics":                                      {"Save panics"},
		"Clone does not copy":                              {"forgotten setting"},
		sharingFinding:                                     {"shared map", "shared array", "shared cache"},
		"Save and Restore":                                 {"forgotten duplicates", "drops all", "error", "nil map"},
		receiverFinding:                                    {"merges", "keeps Query's cache", "keeps Save's cache"},
	} {
		for _, variant := range variants {
			if finding, detail := auditQueue(t, variant); !strings.HasPrefix(finding, want) {
				t.Errorf("%s: got %q, want %q\n%s", variant, finding, want, detail)
			}
		}
	}
}

// Long waits pass a deadline with a single checkpoint, and do not overflow the clock with many.
func TestLongWaits(t *testing.T) {
	for variant, test := range map[string]struct {
		checkpoints int
		want        string
	}{"deadline": {1, clockFindingIn("Apply")}, "": {300, ""}} {
		r := runner{config: queueConfig(variant)}
		script := append(slices.Repeat([]step{{statement: save}}, test.checkpoints), step{apply, "ann 1", false})
		finding := r.newMachineSubject(0, newProbe()).auditClock(t, script)
		if got, _, _ := strings.Cut(finding, "\n"); got != test.want {
			t.Errorf("%q: got %q, want %q", variant, got, test.want)
		}
	}
}

// tally is a state machine without fields.
type tally int

func (n *tally) Apply(string) string                          { *n++; return "" }
func (n *tally) Query(string) string                          { return "" }
func (n *tally) Save() string                                 { return fmt.Sprint(*n) }
func (n *tally) Clone() machine.StateMachine                  { return new(*n) }
func (n *tally) Restore(string) (machine.StateMachine, error) { return new(tally), nil }

func TestNoHintWithoutFields(t *testing.T) {
	r := runner{config: func(uint64) raftsim.Config { return raftsim.Config{Machine: new(tally)} }}
	a := r.newMachineSubject(0, newProbe())
	finding := a.try(a.treatments(), []step{{statement: apply}, {statement: save}})
	if finding == "" || strings.Contains(finding, "differ in") {
		t.Error(finding)
	}
}

func TestAuditReports(t *testing.T) {
	var reports []string
	for _, variant := range []string{"forgotten duplicates", "error", "shared map"} {
		finding, detail := auditQueue(t, variant)
		reports = append(reports, finding+"\n"+detail+"\n")
	}
	golden.Check(t, "testdata/audit.txt", strings.Join(reports, "\n"))
}

func TestNilCloneInCluster(t *testing.T) {
	r := runner{config: queueConfig("late nil clone")}
	w, err := simulate(new(r.newCase(0)), newProbe())
	if err != nil {
		t.Fatal(err)
	}
	if v := w.Violation(); v == nil || !strings.HasSuffix(v.Detail, "returns nil from Clone") {
		t.Error(v)
	}
}

func TestUnusualMachinesPass(t *testing.T) {
	for _, variant := range []string{"rejects gaps", "goroutine", "clipped array", "nil for empty", "in place", "one initial map"} {
		t.Run(variant, func(t *testing.T) { Run(t, queueConfig(variant), Seeds(depth.Count(2, 10))) })
	}
}

// With the default configuration, members restore snapshots, and commands are overtaken by their client's later ones.
func TestDefaultCoverage(t *testing.T) {
	r := runner{config: queueConfig("")}
	p := newProbe()
	late := 0
	for seed := range uint64(10) {
		w, err := simulate(new(r.newCase(seed)), p)
		if err != nil {
			t.Fatal(err)
		}

		script, _ := requestScript(w)
		latest := map[string]int{}
		for _, s := range script {
			name, number, _ := strings.Cut(s.argument, " ")
			n, _ := strconv.Atoi(number)
			if s.statement == apply && n < latest[name] {
				late++
			}
			latest[name] = max(latest[name], n)
		}
	}
	if p.calls["Restore"] == 0 || late < 3 {
		t.Errorf("calls: %v; late commands: %d", p.calls, late)
	}
}
