package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/types/known/durationpb"
	"pgregory.net/rapid"
)

// TestCases runs the programs in testdata: the rules of etcd that are easy to get
// wrong, and what random programs have found.
func TestCases(t *testing.T) {
	eachCase(t, "testdata", func(t *testing.T, p Program) {
		if err := Compare(t, p); err != nil {
			t.Fatal(err)
		}
	})
}

// eachCase runs a test for each program in dir.
func eachCase(t *testing.T, dir string, test func(*testing.T, Program)) {
	files, err := filepath.Glob(dir + "/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal("no cases in", dir, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			p, err := Parse(string(text))
			if err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			test(t, p)
		})
	}
}

// TestPrograms runs random programs. When one fails, keep its shortest form in
// testdata, by a name that says what was wrong.
func TestPrograms(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) { must(rt, Compare(t, Generate(rt))) })
}

// TestExpiry runs random programs in which a lease runs out half-way.
func TestExpiry(t *testing.T) {
	t.Parallel()
	const id = 50
	programs := rapid.Custom(Generate)
	for i := range 12 {
		p := Program{{Request: &pb.LeaseGrantRequest{ID: id, TTL: minLeaseTTL}}}
		p = append(p, withLongLeases(programs.Example(2*i))...)
		for _, key := range []string{"b", "d", "a"} {
			p = append(p, Step{Request: &pb.PutRequest{Key: []byte(key), Lease: id}})
		}
		p = append(p, Step{Request: &durationpb.Duration{Seconds: 3}})
		p = append(p, withLongLeases(programs.Example(2*i+1))...)
		must(t, Compare(t, p))
	}
}

// withLongLeases makes all leases outlast the wait, because etcd revokes simultaneously expired leases in a
// nondeterministic order. It also removes alarms, which would prevent grants.
func withLongLeases(p Program) (out Program) {
	for _, step := range p {
		switch r := step.Request.(type) {
		case *pb.LeaseGrantRequest:
			r.TTL = max(r.TTL, 5)
		case *pb.AlarmRequest:
			continue
		}
		out = append(out, step)
	}
	return out
}
