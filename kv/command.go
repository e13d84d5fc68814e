package kv

// CommandRequest is a command for a user-defined state machine that is replicated alongside the store. The store itself
// doesn't interpret the command.
type CommandRequest struct {
	Command string
	// Query marks the command as read-only, which means it doesn't need a log entry.
	Query bool
}

// CommandResponse is the response to a CommandRequest. Its header contains the store's revision, which commands never
// change.
type CommandResponse struct {
	Header
	Result string
}

func (CommandRequest) isRequest() {}

// String returns the command, in quotes if necessary.
func (r CommandRequest) String() string {
	if r.Query {
		return "query " + quoteArgument(r.Command)
	}
	return "command " + quoteArgument(r.Command)
}

// String returns the result, in quotes if necessary.
func (r CommandResponse) String() string { return quoteIfNeeded(r.Result) }
