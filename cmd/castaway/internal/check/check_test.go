package check

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"
)

// Every checker refers to an operation by its index in the file and its client's name.
func TestReasonNamesClients(t *testing.T) {
	const input = `{"type":"invoke","client":"alice","request":"put x 1"}
{"type":"ok","client":"alice","response":{"revision":2}}
{"type":"invoke","client":"bob","request":"get x"}
{"type":"ok","client":"bob","response":{"revision":1}}`
	defer func(n int) { maxInMemoryOps = n }(maxInMemoryOps)
	for _, maxInMemoryOps = range []int{1, 100} {
		for _, flag := range []string{"--model=etcd", "--model=" + valuesModel, "--checker=porcupine"} {
			var out strings.Builder
			cmd := newCheckCommand()
			cmd.SetIn(strings.NewReader(input))
			cmd.SetOut(&out)
			cmd.SetErr(&out)
			cmd.SetArgs([]string{flag})
			err := cmd.ExecuteContext(t.Context())
			if err == nil || !strings.Contains(out.String(), "operation 1 (client bob: get x") {
				t.Errorf("%s, streaming from %d operations: %v\n%s", flag, maxInMemoryOps, err, &out)
			}
		}
	}
}

// Rows are numbered consecutively across partitions, and an operation that never returns gets its own.
func TestAssignRows(t *testing.T) {
	partitions := [][]porcupine.Operation{
		{{ClientId: 9, Return: 1}, {ClientId: 4, Return: math.MaxInt64}},
		{{ClientId: 4, Return: 2}, {ClientId: 9, Return: 3}},
	}
	assignRows(partitions)
	var got []int
	for _, op := range slices.Concat(partitions...) {
		got = append(got, op.ClientId)
	}
	if want := []int{1, 2, 0, 1}; !slices.Equal(got, want) {
		t.Errorf("got rows %v, want %v", got, want)
	}
}

// The streaming checker relies on revisions, so it must not take over a long history that has none.
func TestLongHistoryWithoutRevisions(t *testing.T) {
	defer func(n int) { maxInMemoryOps = n }(maxInMemoryOps)
	maxInMemoryOps = 2
	var lines []byte
	for i := range 3 {
		lines = fmt.Appendf(lines, `{"type":"operation","client":"a","call":%d,"return":%d,"outcome":"answered",`+
			`"request":"put x 1","response":{}}`+"\n", 2*i+1, 2*i+2)
	}
	file := filepath.Join(t.TempDir(), "history.jsonl")
	if err := os.WriteFile(file, lines, 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	cmd := newCheckCommand()
	cmd.SetOut(&out)
	cmd.SetArgs([]string{"--model", valuesModel, file})
	if err := cmd.ExecuteContext(t.Context()); err != nil || !strings.HasPrefix(out.String(), "linearizable") {
		t.Errorf("%v\n%s", err, &out)
	}
}
