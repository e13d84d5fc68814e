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

func TestInsertClientNames(t *testing.T) {
	names := map[int]string{3: "alice"}
	got := insertClientNames("operation 3 (client 0: get), operation 4 (client 1: put)", func(op int) string {
		return names[op]
	})
	if want := "operation 3 (client alice: get), operation 4 (client 1: put)"; got != want {
		t.Errorf("got %q, want %q", got, want)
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
