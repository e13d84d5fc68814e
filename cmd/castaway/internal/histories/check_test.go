package histories

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// Every checker refers to an operation by its index in the file and its client's name.
func TestReasonNamesClients(t *testing.T) {
	const input = `{"type":"invoke","client":"alice","request":"put x 1"}
{"type":"ok","client":"alice","response":{"revision":2}}
{"type":"invoke","client":"bob","request":"get x"}
{"type":"ok","client":"bob","response":{"revision":1}}`
	for _, flag := range []string{"--model=etcd", "--model=" + valuesModel, "--checker=porcupine"} {
		var out strings.Builder
		cmd := newCheckCommand()
		cmd.SetIn(strings.NewReader(input))
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		cmd.SetArgs([]string{flag})
		err := cmd.ExecuteContext(t.Context())
		if err == nil || !strings.Contains(out.String(), "operation 1 (client bob: get x") {
			t.Errorf("%s: %v\n%s", flag, err, &out)
		}
	}
}

// The length of a history changes neither the verdict nor the names in it.
func TestLongHistory(t *testing.T) {
	depth.SkipIfShort(t, "it checks 101,000 operations")
	const puts = 101_000
	// Of two puts that time out, the first or the second creates revision 2.
	var lines strings.Builder
	line := func(client string, call int, request, rest string) {
		fmt.Fprintf(&lines, `{"type":"operation","client":%q,"call":%d,"request":%q,%s}`+"\n", client, call, request, rest)
	}

	answered := func(at int, response string) string {
		return fmt.Sprintf(`"outcome":"answered","return":%d,"response":{%s}`, at, response)
	}
	line("carol", 1, "put a 1", `"outcome":"unknown"`)
	line("dave", 2, "put b 1", `"outcome":"unknown"`)
	for i := range puts {
		line("alice", 2*i+3, "put x 1", answered(2*i+4, fmt.Sprint(`"revision":`, i+3)))
	}

	line("bob", 3*puts, "get a", answered(3*puts, fmt.Sprint(`"count":1,"kvs":[{"key":"a","value":"1"}],"revision":`, puts+2)))
	correct := lines.String()
	line("bob", 4*puts, "get none", answered(4*puts, fmt.Sprint(`"revision":`, puts)))

	for input, want := range map[string]string{correct: "is linearizable (", lines.String(): "101003     bob"} {
		var out strings.Builder
		cmd := newCheckCommand()
		cmd.SetIn(strings.NewReader(input))
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		cmd.SetArgs([]string{})
		err := cmd.ExecuteContext(t.Context())
		if !strings.Contains(out.String(), want) {
			t.Errorf("want %q: %v\n%s", want, err, &out)
		}
	}
}
