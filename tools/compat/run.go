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
	Step         int // index into Program, or past its end for one of the final steps
	Request      Step
	Ours, Theirs Outcome
}

// Error implements error: the program, to be kept in testdata, and what differed.
func (d *Difference) Error() string {
	return fmt.Sprintf("step %d, %s\n  etcd:\n%s\n  castaway:\n%s\nof the program\n%s",
		d.Step+1, d.Request, indent(d.Theirs.String()), indent(d.Ours.String()),
		indent(strings.TrimSuffix(d.Program.String(), "\n")))
}

func indent(text string) string { return "    " + strings.ReplaceAll(text, "\n", "\n    ") }

// etcdAttempts is how often etcd may run a program. Its results depend on map order and on goroutine scheduling, so
// ours must equal those of any one attempt. Our store is deterministic, and runs the program once.
const etcdAttempts = 3

// stepInterval is the virtual time between two steps of a program.
const stepInterval = time.Millisecond

// executor is a store that executes the steps of a program.
type executor interface {
	Do(Step) (Outcome, error)
	// Revision returns the current revision. Compacted returns the compaction revision, or less than 1 if there is
	// none.
	Revision() int64
	Compacted() int64
	// Check verifies the store's own invariants.
	Check() error
}

// Compare runs a program on both stores, and finally compares the contents at each revision and the remaining leases.
// It returns a *Difference, a violated invariant of our store, or an error from running etcd.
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
func record(p Program, ours executor) (*recording, error) {
	r := &recording{program: p}
	if err := r.add(p, ours); err != nil {
		return nil, err
	}
	if err := r.add(finalSteps(p, ours), ours); err != nil {
		return nil, err
	}
	return r, ours.Check()
}

func (r *recording) add(steps Program, ours executor) error {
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

// maxSingleResponseBytes is the size in bytes up to which all events of a program fit in one watch response. Each
// store may split longer histories in its own way.
const maxSingleResponseBytes = 100_000

func programBytes(p Program) (bytes int) {
	for _, step := range p {
		bytes += proto.Size(step.Request)
	}
	return bytes
}

// finalSteps returns the steps that follow a program. They trigger a last event on each stream, to expose extra
// messages, and read all retained events, all leases with their keys, and all keys at each revision.
func finalSteps(p Program, ours executor) Program {
	var steps Program
	create := func(stream int, r *pb.WatchCreateRequest) {
		union := &pb.WatchRequest_CreateRequest{CreateRequest: r}
		steps = append(steps, Step{Stream: stream, Request: &pb.WatchRequest{RequestUnion: union}})
	}
	const last = "the end"
	n := countStreams(p)
	for stream := range n {
		create(stream, &pb.WatchCreateRequest{Key: []byte(last), WatchId: 100})
	}
	all := []byte{0}
	if programBytes(p) < maxSingleResponseBytes {
		create(n, &pb.WatchCreateRequest{
			Key: all, RangeEnd: all, StartRevision: max(1, ours.Compacted()), PrevKv: true,
		})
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

// countStreams is one more than the highest number of a watch stream.
func countStreams(p Program) (n int) {
	for _, step := range p {
		if _, ok := step.Request.(*pb.WatchRequest); ok {
			n = max(n, step.Stream+1)
		}
	}
	return n
}
