package compat

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
)

// Difference is a step at which the stores did not do the same.
type Difference struct {
	Program      Program
	Step         int // index into Program, or beyond it: one of the closing steps
	Request      Step
	Ours, Theirs Outcome
}

// Error implements error: the program, to be kept in testdata, and what differed.
func (d *Difference) Error() string {
	return fmt.Sprintf("step %d, %s\n  etcd:\n%s\n  castaway:\n%s\nof the program\n%s",
		d.Step+1, d.Request, indent(d.Theirs.String()), indent(d.Ours.String()), indent(strings.TrimSuffix(d.Program.String(), "\n")))
}

func indent(text string) string { return "    " + strings.ReplaceAll(text, "\n", "\n    ") }

// etcdAttempts is how often etcd may run a program. Its results depend on map order and on goroutine scheduling, so
// ours must equal those of any one attempt. Our store is deterministic, and runs the program once.
const etcdAttempts = 3

// stepInterval is the virtual time between two steps of a program.
const stepInterval = time.Millisecond

// player is a store that plays a program's steps.
type player interface {
	Do(Step) (Outcome, error)
	// Revision is the newest one, Compacted the oldest one, less than 1 before any
	// compaction.
	Revision() int64
	Compacted() int64
	// Check says what is wrong with the state by itself, if anything is.
	Check() error
}

// Compare runs a program on both stores, and at its end compares the contents at
// each revision and what is left of the leases. The error is a *Difference, or
// says what is wrong with our store by itself, or why etcd couldn't be asked.
//
// etcd runs in a synctest bubble, so that remaining TTLs do not depend on the speed of the machine.
func Compare(t *testing.T, p Program) error {
	ours, err := record(p, NewCastaway())
	if err != nil {
		return err
	}
	return ours.compareWithEtcd(t)
}

// recording is what our store did in its only run of a program.
type recording struct {
	program Program
	// steps are the program and its closing steps. Each has one outcome.
	steps    Program
	outcomes []Outcome
}

// record runs a program and its closing steps on our store.
func record(p Program, ours player) (*recording, error) {
	r := &recording{program: p}
	if err := r.add(p, ours); err != nil {
		return nil, err
	}
	if err := r.add(closing(p, ours), ours); err != nil {
		return nil, err
	}
	return r, ours.Check()
}

func (r *recording) add(steps Program, ours player) error {
	for _, step := range steps {
		outcome, err := ours.Do(step)
		if err != nil {
			return err
		}
		r.steps, r.outcomes = append(r.steps, step), append(r.outcomes, outcome)
	}
	return nil
}

// compareWithEtcd returns nil if etcd has the recorded outcomes in one of its attempts.
func (r *recording) compareWithEtcd(t *testing.T) (err error) {
	for range etcdAttempts {
		synctest.Test(t, func(*testing.T) { err = r.replayOnEtcd() })
		if !errors.As(err, new(*Difference)) {
			break
		}
	}
	return err
}

func (r *recording) replayOnEtcd() error {
	etcd, err := StartEtcd(r.program)
	if err != nil {
		return err
	}
	defer etcd.Close()
	remote := NewRemote(etcd.Conn)
	defer remote.Close()
	for i, step := range r.steps {
		theirs, err := remote.Do(step)
		if err != nil {
			return err
		}
		if ours := r.outcomes[i]; ours.String() != theirs.String() {
			return &Difference{
				Program: r.program, Step: min(i, len(r.program)), Request: step, Ours: ours, Theirs: theirs,
			}
		}
	}
	return nil
}

// oneMessage is a size of programs, in bytes, whose events fit in one message to a
// watcher. In how many a longer past comes is for each store to decide.
const oneMessage = 100_000

func size(p Program) (bytes int) {
	for _, step := range p {
		bytes += proto.Size(step.Request)
	}
	return bytes
}

// closing is what comes after a program: a last event for each stream, so that a
// message too many before it shows; all events that are kept; all leases with
// their keys; and all keys at each revision.
func closing(p Program, ours player) Program {
	var steps Program
	create := func(stream int, r *pb.WatchCreateRequest) {
		union := &pb.WatchRequest_CreateRequest{CreateRequest: r}
		steps = append(steps, Step{Stream: stream, Request: &pb.WatchRequest{RequestUnion: union}})
	}
	const last = "the end"
	n := streams(p)
	for stream := range n {
		create(stream, &pb.WatchCreateRequest{Key: []byte(last), WatchId: 100})
	}
	all := []byte{0}
	if size(p) < oneMessage {
		create(n, &pb.WatchCreateRequest{Key: all, RangeEnd: all, StartRevision: max(1, ours.Compacted()), PrevKv: true})
	}
	steps = append(steps, Step{Request: &pb.PutRequest{Key: []byte(last)}}, Step{Request: &pb.LeaseLeasesRequest{}})
	for _, id := range someLeases {
		steps = append(steps, Step{Request: &pb.LeaseTimeToLiveRequest{ID: id, Keys: true}})
	}
	for r := int64(1); r <= ours.Revision()+1; r++ {
		steps = append(steps, Step{Request: &pb.RangeRequest{Key: all, RangeEnd: all, Revision: r, Serializable: true}})
	}
	return steps
}

// streams is one more than the highest number of a watch stream.
func streams(p Program) (n int) {
	for _, step := range p {
		if _, ok := step.Request.(*pb.WatchRequest); ok {
			n = max(n, step.Stream+1)
		}
	}
	return n
}
