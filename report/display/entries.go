package display

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// noOp is the label of an entry that has no command.
var noOp = newLabel("no-op")

// FormatEntry returns the label of a log entry, and its full description.
func FormatEntry(e *raft.Entry) (label Label, detail string) {
	if e.Kind == raft.NoOp {
		return noOp, fmt.Sprintf("the empty entry that a leader appends at the start of term %d", e.Term)
	}

	if e.Kind == raft.ConfigChange {
		members, err := raft.DecodeConfiguration(e.Data)
		if err != nil {
			return newLabel("?"), err.Error()
		}
		return newLabel("config"), "configuration: " + members.String()
	}

	in, err := replica.DecodeEntry(e.Data)
	if err != nil {
		return newLabel("?"), err.Error()
	}
	if r, ok := in.Request.(kv.LeaseRevokeRequest); ok && r.ID == 0 {
		return noOp, "a request that changes nothing but shows that the leader can commit"
	} else if ok && in.Ticket == 0 {
		return newLabel("expire"), fmt.Sprintf("lease %v has expired", r.ID)
	}
	return commandLabel(in.Request), Clip(unescapeHarmless(fmt.Sprint(in.Request)))
}
