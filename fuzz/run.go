package fuzz

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
)

// Names of client guarantees, in addition to raftsim.Properties and the invariants of workloads.
const (
	// Linearizability: clients see the store as if a single copy processed one request at a
	// time.
	Linearizability = string(linearize.PropertyLinearizability)
	// WatchIsComplete: a watcher receives every event of its keys once and in order, and a
	// progress notification only after the events that it covers.
	WatchIsComplete = "WatchIsComplete"
	// Stability: a working leader is not deposed again and again. It is checked only if the
	// planted bug breaks it, because the paper's rules do not guarantee it.
	Stability = "Stability"
	// NoPanic: neither the simulated code nor the simulator nor a checker panics. No fault
	// excuses a panic.
	NoPanic = "NoPanic"
)

// Case describes a run.
type Case struct {
	Config raftsim.Config
	// Length is the simulated time of the run. After a Settle, the run ends earlier if the
	// cluster has settled.
	Length raftsim.Time
	// Bug is the name of the bug that is planted in the run, "" for none.
	Bug string
	// Judge, if set, decides instead of the usual judge what the run broke: it returns the
	// property, "" for none, and how it broke. It must be a pure function of the world.
	Judge func(*raftsim.World) (property, detail string)
	// CrossCheck also passes the history to porcupine: see CheckersAgree.
	CrossCheck bool
}

// Outcome is the result of a run.
type Outcome struct {
	// Property is the first property that broke, "" if none did, and Detail explains how.
	// Excuse names an earlier fault that no replication can survive, if there was one.
	Property, Detail, Excuse string
	// At is when the property broke, or when the run ended.
	At raftsim.Time
	// Events counts the events of the run, and Hash is the hash of all of them.
	Events int64
	Hash   uint64
	// Leaders counts the won elections, and Operations the clients' requests.
	Leaders, Operations int
	// Settled reports whether the cluster settled after its faults.
	Settled bool
	// QuorumLost reports that the cluster could not settle because too many members had lost
	// data: see raftsim.QuorumLost.
	QuorumLost bool
	// Undecided reports that the judge gave up on the history. Detail says why.
	Undecided bool
	// Agreement is the result of Case.CrossCheck.
	Agreement linearize.Agreement
}

// IsCastawayBug reports whether the outcome is a bug in Castaway even if the run has a planted bug.
func (o *Outcome) IsCastawayBug() bool { return o.Property == NoPanic || o.Property == CheckersAgree }

// Run runs a case, judges it, and adds its coverage to cover, unless that is nil. It returns an
// error if the configuration is invalid.
func Run(c *Case, cover *Coverage) (Outcome, error) { return run(c, cover, nil, nil) }

// ErrStopped is returned by Campaign.Step when Campaign.Stop has ended the run.
var ErrStopped = errors.New("fuzz: the run was stopped")

// stopEvery is the number of events between two calls of a stop function, about a millisecond
// of work.
const stopEvery = 1000

// run is Run with an optional adversary, whose faults it adds to the case's schedule: Run then
// repeats the same run without the adversary. If stop is not nil and returns true, run returns
// ErrStopped.
func run(c *Case, cover *Coverage, a *adversary, stop func() bool) (o Outcome, err error) {
	var w *raftsim.World
	defer func() {
		if c.Judge != nil {
			return // in a Go test, a panic may be the user's own, and needs its stack trace
		}
		if p := recover(); p != nil {
			o = Outcome{Property: NoPanic, Detail: strings.ReplaceAll(fmt.Sprint("panic: ", p), "\n", " ")}
			if w != nil {
				o.recordEnd(w, c, a)
			}
		}
	}()
	if w, err = raftsim.New(c.withBug().Config); err != nil {
		return Outcome{}, err
	}
	if a != nil {
		a.attach(w)
	}
	resting, steps := false, 0
	for next, ok := w.Next(); ok && next <= c.Length && !resting; next, ok = w.Next() {
		if steps++; stop != nil && steps%stopEvery == 0 && stop() {
			return Outcome{}, ErrStopped
		}
		w.Step()
		events := w.Events()
		for i := range events {
			e := &events[i]
			if cover != nil {
				cover.observe(e)
			}
			if a != nil {
				a.observe(e)
			}
			switch {
			case e.Kind == raftsim.RoleChanged && e.Role == raft.Leader:
				o.Leaders++
			case e.Kind == raftsim.Settled:
				o.Settled, resting = true, true
			case e.Kind == raftsim.QuorumLost:
				o.QuorumLost, resting = true, true
			}
		}
	}
	o.recordEnd(w, c, a)
	o.Excuse = w.Excuse()
	if c.Judge != nil {
		o.Property, o.Detail = c.Judge(w)
	} else {
		o.judge(w)
	}
	if b, _ := bugs.Find(c.Bug); o.Property == "" && b.Breaks == Stability && o.Leaders > fewLeaders {
		o.Property, o.Detail = Stability, fmt.Sprintf("%d elections were won, one after the other", o.Leaders)
	}
	if c.CrossCheck {
		o.crossCheck(w)
	}
	return o, nil
}

// recordEnd records how far a run got, and adds the faults of its adversary, if any, to its case.
func (o *Outcome) recordEnd(w *raftsim.World, c *Case, a *adversary) {
	o.At, o.Events, o.Hash, o.Operations = w.Now(), w.Count(), w.Hash(), w.Ops()
	if a != nil {
		c.Config.Schedule = slices.Clone(w.Config().Schedule)
	}
}

// replay passes a new world of the case to drive, and returns it as far as it got, or nil if it
// can't be created. A panic only ends the replay, because Run has already reported it.
func (c *Case) replay(drive func(*raftsim.World)) (w *raftsim.World) {
	defer func() { _ = recover() }()
	w, err := raftsim.New(c.withBug().Config)
	if err == nil {
		drive(w)
	}
	return w
}

// fewLeaders is how many elections may be won in a run whose bug breaks Stability.
const fewLeaders = 2

// judge records the first property that the run broke.
func (o *Outcome) judge(w *raftsim.World) {
	if v := w.Violation(); v != nil {
		o.Property, o.Detail, o.At = v.Property, v.Detail, v.Time
		return
	}
	if broken := linearize.FirstBroken(w.Invariants()); broken != nil {
		o.Property, o.Detail = string(broken.Name), broken.Reason
		return
	}
	v := w.JudgeUntil(w.Stamps()+1, linearize.Options{Steps: judgeSteps})
	o.setVerdict(&v)
}

// setVerdict records the judge's verdict on a run that kept all properties of the cluster.
func (o *Outcome) setVerdict(v *raftsim.Verdict) {
	switch beyond := linearize.FirstBroken(v.Beyond); {
	case v.Store.Result == linearize.Violation:
		o.Property, o.Detail = Linearizability, v.Store.Reason
	case beyond != nil:
		o.Property, o.Detail = propertyName(beyond.Name), beyond.Reason
	case v.Result == linearize.Violation:
		o.Property, o.Detail = Linearizability, v.Reason()
	case v.Result == linearize.Undecided:
		o.Undecided, o.Detail = true, v.Reason()
	}
}

// propertyName returns the name of a check in an Outcome, spelled like the cluster's properties:
// "SerializableReads" for "serializable reads".
func propertyName(check linearize.PropertyName) string {
	switch check {
	case linearize.PropertyWatches:
		return WatchIsComplete
	case linearize.PropertyHonesty:
		return "Honesty"
	default:
		var name strings.Builder
		for word := range strings.FieldsSeq(string(check)) {
			name.WriteString(strings.ToUpper(word[:1]) + word[1:])
		}
		return name.String()
	}
}

// judgeSteps bounds the judge's work on one history.
const judgeSteps = 100_000
