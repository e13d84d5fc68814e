package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/etcdctl"
)

// command is a command of etcdctl, or a group of them such as lease.
type command struct {
	name, arguments, summary string
	// details follow the flags in the help text.
	details string
	// flags also apply to the children.
	flags    []flag
	children []*command
	parent   *command
	run      func(*call, context.Context) error
	// refusal, if set, says why the command is not available here.
	refusal string
	// isLocal is set if the command needs no node.
	isLocal bool
}

type flagKind int

const (
	boolFlag flagKind = iota
	intFlag
	durationFlag
	textFlag
)

// flag is a flag of a command. One without help is accepted, but not listed.
type flag struct {
	name, short string
	kind        flagKind
	help        string
}

// String returns the flag as in "-w, --write-out".
func (f flag) String() string {
	if f.short == "" {
		return "--" + f.name
	}
	return "-" + f.short + ", --" + f.name
}

// unlisted returns flags without a help text. names are separated by spaces.
func unlisted(kind flagKind, names string) (flags []flag) {
	for name := range strings.FieldsSeq(names) {
		flags = append(flags, flag{name: name, kind: kind})
	}
	return flags
}

// requestFlags returns the flags that the parser of requests has for command. It omits --write-out, which is global
// here, and those that only scenarios have.
func requestFlags(command string, scenarioOnly ...string) (flags []flag) {
	for _, o := range etcdctl.Flags(command) {
		kind := textFlag
		switch {
		case o.Name == "write-out" || slices.Contains(scenarioOnly, o.Name):
			continue
		case o.Flag != nil:
			kind = boolFlag
		case o.IsInt:
			kind = intFlag
		}
		flags = append(flags, flag{o.Name, o.Short, kind, o.Help})
	}
	return flags
}

// root is the command etcdctl. Its children have the order in which etcdctl suggests them after a typing error. It is
// set by init, because help refers to it.
var root *command

const (
	oneMember = "this terminal has a single-member cluster, which can't be changed"
	noUsers   = "this terminal has no authentication"
	noFiles   = "this terminal has no files"
	noBackups = noFiles +
		"; use Download and Load on the Terminal page, or More, Membership in a member's menu in the lab"
)

var clusterFlag = flag{"cluster", "", boolFlag, "all members"}

var globalFlags = slices.Concat(
	[]flag{
		{"help", "h", boolFlag, ""},
		{"write-out", "w", textFlag, "the output format: simple, json, fields, or table"},
		{"hex", "", boolFlag, "print keys and values in hexadecimal"},
		{"command-timeout", "", durationFlag, "how long to wait for a response (default 5s)"},
		{"endpoints", "", textFlag, "in the lab, the members to connect to, such as s3:2379"},
		{"discovery-srv", "d", textFlag, ""},
	},
	unlisted(boolFlag, "debug insecure-transport insecure-discovery insecure-skip-tls-verify"),
	unlisted(durationFlag, "dial-timeout keepalive-time keepalive-timeout"),
	unlisted(intFlag, "max-request-bytes max-recv-bytes"),
	unlisted(textFlag, "cert key cacert auth-jwt-token user password discovery-srv-name"),
)

// operationCommands returns the commands that can also be part of a transaction.
func operationCommands() []*command {
	return []*command{{
		name: "get", arguments: "KEY [END]", summary: "Read a key, or the keys from KEY up to but not including END",
		details: "--count-only needs -w fields.\n",
		run:     (*call).runOperation, flags: append(requestFlags("get"),
			flag{"print-value-only", "", boolFlag, "omit the keys"}, flag{"stream", "", boolFlag, ""}),
	}, {
		name: "put", arguments: "KEY [VALUE]", summary: "Set a key",
		details: "If you omit VALUE, it is read from standard input. Put -- before a value that begins with a dash.\n",
		run:     (*call).runOperation, flags: requestFlags("put"),
	}, {
		name: "del", arguments: "KEY [END]", summary: "Delete a key, or the keys from KEY up to but not including END",
		run:   (*call).runOperation,
		flags: append(requestFlags("del"), flag{"range", "", boolFlag, "with END: skip the warning"}),
	}}
}

const txnDetails = `txn reads three lists from standard input, each followed by an empty line: the comparisons, the
requests to run if all of them hold, and the requests to run otherwise.

  etcdctl txn <<EOF
  value("stock") = "20"

  put stock 19

  get stock

  EOF

A comparison tests value, version, create, or mod with =, !=, <, or >.
`

func leaseCommands() []*command {
	return []*command{
		{name: "grant", arguments: "SECONDS", summary: "Create a lease", run: (*call).runGrant},
		{name: "revoke", arguments: "ID", summary: "Delete a lease and its keys", run: (*call).runRevoke},
		{
			name: "timetolive", arguments: "ID", summary: "Print how long a lease has left", run: (*call).runTimeToLive,
			flags: requestFlags("lease timetolive"),
		},
		{name: "list", summary: "Print the IDs of all leases", run: (*call).runLeaseList},
		{
			name: "keep-alive", arguments: "ID", summary: "Renew a lease until you stop it", run: (*call).runKeepAlive,
			flags: requestFlags("lease keep-alive"),
		},
	}
}

func memberCommands() []*command {
	return []*command{
		{
			name: "list", summary: "Print the members", run: (*call).runMemberList,
			flags: unlisted(textFlag, "consistency"),
		},
		{
			name: "add", arguments: "NAME", summary: "Add and start a member (in the lab)", run: (*call).runMemberAdd,
			flags: append(unlisted(textFlag, "peer-urls"), flag{"learner", "", boolFlag, "add it as a non-voter"}),
		},
		{name: "remove", arguments: "ID", summary: "Remove a member (in the lab)", run: (*call).runMemberRemove},
		{name: "update", refusal: "the members have no addresses to change"},
		{name: "promote", arguments: "ID", summary: "Promote a learner (in the lab)", run: (*call).runMemberPromote},
	}
}

func init() {
	root = &command{
		name: "etcdctl", summary: "The command-line client of etcd, as this terminal imitates it", flags: globalFlags,
	}
	root.adopt(slices.Concat(operationCommands(), []*command{{
		name: "txn", summary: "Run a transaction", details: txnDetails, run: (*call).runTxn,
		flags: append(unlisted(textFlag, "compare then else action"),
			flag{"interactive", "i", boolFlag, "prompt for each list"}),
	}, {
		name: "compaction", arguments: "REVISION", summary: "Discard the history before a revision",
		run: (*call).runCompaction, flags: unlisted(boolFlag, "physical"),
	}, {
		name: "alarm", summary: "List or disarm alarms", children: []*command{
			{name: "disarm", summary: "Disarm all alarms", run: (*call).runAlarm},
			{name: "list", summary: "Print the alarms", run: (*call).runAlarm},
		},
	}, {
		name: "defrag", summary: "Free the space used by compacted data", run: (*call).runDefrag,
		flags: []flag{clusterFlag},
	}, {
		name: "endpoint", summary: "Check the node", flags: []flag{clusterFlag}, children: []*command{
			{name: "health", summary: "Check that the node responds", run: (*call).runHealth},
			{name: "status", summary: "Print the node's size, term, and index", run: (*call).runStatus},
			{name: "hashkv", refusal: "this terminal doesn't compute hashes"},
		},
	}, {
		name: "move-leader", arguments: "ID", summary: "Make another member the leader (in the lab)",
		run: (*call).runMoveLeader,
	}, {
		name: "watch", arguments: "KEY [END] [-- COMMAND]", summary: "Print changes as they happen",
		details: "COMMAND runs after each event, with ETCD_WATCH_KEY, _VALUE, _EVENT_TYPE, and _REVISION set.\n",
		run:     (*call).runWatch,
		flags: append(requestFlags("watch", "from-key", "require-leader", "once"),
			flag{"interactive", "i", boolFlag, `read the commands "watch KEY" and "progress" from standard input`},
			flag{"progress-notify", "", boolFlag, ""}),
	}, {
		name: "version", summary: "Print the etcdctl version being imitated", run: (*call).runVersion, isLocal: true,
	}, {
		name: "lease", summary: "Grant, renew, and revoke leases", children: leaseCommands(),
	}, {
		name: "member", summary: "List or change the members", children: memberCommands(),
	}, {
		name: "snapshot", refusal: noBackups,
	}, {
		name: "make-mirror", refusal: "this terminal has no second cluster",
	}, {
		name: "lock", arguments: "NAME [COMMAND]", summary: "Hold a lock until you stop it, or while COMMAND runs",
		run: (*call).runLock, flags: []flag{{"ttl", "", intFlag, "the lease's TTL in seconds (default 10)"}},
	}, {
		name: "elect", arguments: "NAME [VALUE]", summary: "Campaign in an election until you stop it",
		run: (*call).runElect, flags: []flag{{"listen", "l", boolFlag, "print each leader instead"}},
	}, {
		name: "auth", summary: "Show that authentication is off", children: []*command{
			{name: "status", summary: "Print whether authentication is on", run: (*call).runAuthStatus},
			{name: "enable", refusal: noUsers},
			{name: "disable", refusal: noUsers},
		},
	}, {
		name: "user", refusal: noUsers,
	}, {
		name: "role", refusal: noUsers,
	}, {
		name: "check", refusal: "this terminal doesn't run benchmarks",
	}, {
		name: "completion", refusal: noFiles,
	}, {
		name: "downgrade", refusal: "this terminal has only one version",
	}, {
		name: "options", summary: "List the flags of all commands", run: (*call).runOptions, isLocal: true,
	}, {
		name: "help", arguments: "[COMMAND]", summary: "Describe a command", run: (*call).runHelp, isLocal: true,
	}}))
}

// adopt makes children the subcommands of c, and links all descendants to their parents.
func (c *command) adopt(children []*command) {
	c.children = children
	for _, child := range children {
		child.parent = c
		child.adopt(child.children)
	}
}

// path returns the words that name c, such as "etcdctl lease grant".
func (c *command) path() []string {
	if c.parent == nil {
		return []string{c.name}
	}
	return append(c.parent.path(), c.name)
}

func (c *command) childNames() (names []string) {
	for _, child := range c.children {
		names = append(names, child.name)
	}
	return names
}

// allFlags returns the flags of c and its ancestors.
func (c *command) allFlags() []flag {
	if c.parent == nil {
		return c.flags
	}
	return slices.Concat(c.flags, c.parent.allFlags())
}

func (c *command) help() string {
	if c.refusal != "" {
		return fmt.Sprintf("%s is not available: %s.\n", c.name, c.refusal)
	}
	return c.summary + ".\n\n" + c.usage()
}

func (c *command) usage() string {
	text := "Usage:\n  " + strings.TrimSpace(strings.Join(c.path(), " ")+" "+c.arguments)
	if len(c.children) > 0 {
		text += " COMMAND\n\nCommands:"
	}
	text += "\n"
	for _, child := range c.children {
		if child.refusal == "" {
			text += fmt.Sprintf("  %-12s%s\n", child.name, child.summary)
		}
	}

	if own := formatFlags(c.flags); own != "" {
		text += "\nFlags:\n" + own
	}
	if c.details != "" {
		text += "\n" + c.details
	}
	return text
}

func formatFlags(flags []flag) (text string) {
	for _, f := range flags {
		if f.help != "" {
			value := []string{intFlag: " N", durationFlag: " TIME", textFlag: " TEXT"}[f.kind]
			text += fmt.Sprintf("  %-24s%s\n", f.String()+value, f.help)
		}
	}
	return text
}

func (c *call) runHelp(context.Context) error {
	topic, _, err := findCommand(root, c.args)
	if err != nil {
		topic = root
	}
	c.Printf("%s", topic.help())
	return nil
}

func (c *call) runOptions(context.Context) error {
	c.Printf("%s", formatFlags(globalFlags))
	return nil
}

// Complete returns the lines that result from completing the last word of line: a command of etcdctl, or a flag.
func Complete(line string) (lines []string) {
	// Only the complete words of the line's last command count, without the name etcdctl.
	begin := strings.LastIndexByte(line, ' ') + 1
	words := strings.Fields(line[strings.LastIndexAny(line[:begin], ";|&(")+1 : begin])
	words = words[slices.Index(words, root.name)+1:]
	cmd, rest, err := findCommand(root, words)
	if err != nil {
		return nil
	}

	var candidates []string
	if begin == 0 {
		candidates = append(candidates, root.name+" ")
	}
	for _, child := range cmd.children {
		// Subcommands are only offered while the command has no operand yet.
		if child.refusal == "" && firstOperand(cmd, rest) < 0 {
			candidates = append(candidates, child.name+" ")
		}
	}
	for _, f := range cmd.allFlags() {
		if f.help != "" && strings.HasPrefix(line[begin:], "-") {
			// A flag that takes a value is completed with =.
			candidates = append(candidates, "--"+f.name+map[bool]string{true: " ", false: "="}[f.kind == boolFlag])
		}
	}

	for _, candidate := range candidates {
		if strings.HasPrefix(candidate, line[begin:]) {
			lines = append(lines, line[:begin]+candidate)
		}
	}
	return lines
}
