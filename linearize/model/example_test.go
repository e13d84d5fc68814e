package model_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
)

// The same history is wrong for a lock with an owner, but right for a mutex that any client may release.
func ExampleFind() {
	op := func(client int, call int64) linearize.Operation {
		return linearize.Operation{Client: client, Call: call, Return: call + 1, Outcome: linearize.Completed}
	}
	entries := []history.Entry{
		{Name: "alice", F: "acquire", Operation: op(0, 1)},
		{Name: "bob", F: "release", Operation: op(1, 3)},
	}
	for _, name := range []string{"lock", "mutex"} {
		m, _ := model.Find(name)
		prepared, err := m.Prepare(entries, model.Options{})
		if err != nil {
			panic(err)
		}
		fmt.Println(name, prepared.Check(linearize.Options{}).Result)
	}
	// Output:
	// lock violation
	// mutex linearizable
}
