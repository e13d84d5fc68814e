package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/wasm/internal/shell"
)

// labCommands exist only in scenarios.
var labCommands = []string{"unwatch", "progress"}

const elsewhere = "%s works on the Terminal page, but not in the lab"

// NewLabSession starts a shell for the lab's console, in which etcdctl has no node. Instead of sending a request, it
// calls send with the same command in the syntax of scenarios, such as `put a 1`. What scenarios can't do gets an error
// or a note that refers to "the Terminal page". emit is as in [shell.Config]. Both can be called at once.
func NewLabSession(send func(command string), emit func(shell.Event)) *shell.Session {
	return newSession(func(ctx context.Context, p *shell.Process) int {
		// Only a command that was typed without the word etcdctl (Bare) can be in the syntax of scenarios.
		if command, ok := scenarioCommand(p.Args); ok && p.Bare && !p.Captured() {
			send(command)
			return 0
		}
		return (&call{Process: p, lab: send}).run(ctx)
	}, emit, map[string]string{"sleep": fmt.Sprintf(elsewhere, "sleep")}, labCommands...)
}

// scenarioCommand returns args as a line, if they already are a command of scenarios, which has options of its own.
func scenarioCommand(args []string) (line string, ok bool) {
	if len(args) == 1 && slices.Contains(labCommands, args[0]) {
		return args[0], true
	}

	quoted := make([]string, len(args))
	for i, arg := range args {
		quoted[i] = kv.Quote(arg)
		name, value, hasValue := strings.Cut(arg, "=")
		// Of an option, only the value is quoted.
		if strings.HasPrefix(arg, "-") && !slices.Contains(args[:i], "--") {
			quoted[i] = name
			if hasValue {
				quoted[i] += "=" + kv.Quote(value)
			}
		}
	}

	parsed, err := readCommand(args, nil)
	txn, isTxn := parsed.Request.(kv.TxnRequest)
	// A txn without any parts reads them from standard input, which scenarios can't do.
	readsInput := isTxn && len(txn.Compare)+len(txn.Success)+len(txn.Failure) == 0 && parsed.Then == nil
	return strings.Join(quoted, " "), err == nil && !readsInput
}

// checkForLab refuses what the lab can't do, and adds notes on what it does differently.
func (c *call) checkForLab() error {
	name := strings.Join(c.command.path()[1:], " ")
	switch {
	case !c.command.inLab:
		return fail(exitFailure, elsewhere, name)
	case c.Captured():
		return fail(exitFailure, elsewhere, "using the output of etcdctl in another command")
	case name == "watch" && (c.isSet("interactive") || c.dash >= 0):
		return fail(exitFailure, elsewhere, "watch with --interactive or a command")
	case name == "lease keep-alive" && !c.isSet("once"):
		c.hint("the lab renews the lease once; the Terminal page keeps renewing it")
	case (c.format() != "simple" && !c.hasLabJSON()) || c.isHex() || c.isSet("print-value-only"):
		c.hint("the lab shows responses in its own format; the Terminal page has those of etcdctl")
	}
	return nil
}

func (c *call) hasLabJSON() bool {
	return c.format() == "json" && slices.Contains([]string{"get", "put", "del", "txn"}, c.command.name)
}

// sendToLab passes a request to the lab, and reports whether this call belongs to the lab.
func (c *call) sendToLab(request kv.Request) bool {
	if c.lab == nil {
		return false
	}

	command, isEncoded := etcdctl.Encoded(request)
	if !isEncoded {
		command = kv.Command(request)
		if c.hasLabJSON() {
			command += " -w json"
		}
	}
	c.lab(command)
	return true
}
