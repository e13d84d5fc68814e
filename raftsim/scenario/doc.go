// Package scenario parses and runs scenario files. A scenario describes a simulated run: its members, seed, network,
// disks, clients, timed faults, and expectations. The same text can serve as a test case, as input to `castaway run`,
// and as the document that the playground edits and shares.
//
//	castaway 1
//	members 5
//	seed 42
//	client A B cas-counter counter
//	at 2s isolate leader
//	at 4s heal
//	run 10s
//	expect increments counter
//
// [Parse] checks everything that can be known before the run. [Scenario.String] returns the text byte for byte,
// including any edits made by the playground, while [Scenario.Format] returns it in canonical form. [Run] executes the
// scenario and checks the client history. [Write] is the inverse of Parse, turning a configuration into a scenario.
//
// Other packages shouldn't parse scenario text themselves. Use [Scenario.Statements] to read the parsed lines and a
// [Draft] to edit them.
//
// Each line is one statement, identified by its first keyword. Because a statement can refer to a later line (an action
// can name a client, for example), lines are parsed in phases: member count, cluster settings, clients, schedule, and
// expectations. The [reference] describes every keyword, apart from those below, which tools write.
//
// # Runs from the lab
//
// When you save a run in the lab, it becomes a scenario in which your actions are marked with "# move". Each command
// you typed is saved as a comment, followed by the requests it sent, which are marked with "# etcdctl":
//
//	client Ann manual
//	at 1.01s crash leader # move
//	# at 1.3s type Ann "put lunch pizza"
//	at 1.3001s client Ann@S2 put lunch pizza # etcdctl
//
// "castaway run" ignores these comments, but the lab uses them to retype your commands. If you edit one of the
// requests, the lab keeps the requests and drops the typed commands.
//
// To present a scenario as a question in the lab, write the question in its opening comment and add "# answer" after
// the caption that answers it. Add "# proof" after another caption to choose the moment that's illustrated on the
// question's own page. That caption is left out of the lab's Story pane.
//
// # Random choices
//
// "benign" and "pin" override the simulator's random choices. The fuzzer adds them when it shrinks a failing run.
//
// "benign" gives every random choice its most harmless outcome, while "pin" sets the outcome of a single choice. For
// example, the second "pin" below fixes the latency choice for the seventh AppendEntries from S1 to S2 in term 3. Its
// arguments are the kind of choice ("latency"), the subject ("S1>S2 AppendEntries"), the term and sequence number
// ("3.7"), and the value. The value is the random number to use, not the latency itself, so 0 selects the shortest
// delay.
//
// The kinds of choice depend on the subject:
//
//   - a message: "latency", "drop", "duplicate", "reorder", "copy" (the latency of a duplicate), "packet-loss"
//   - a member: "election" (its timeout), "write" and "sync" (their duration), "sector" and "torn" (what a crash
//     loses), "offset" and "rate" (its clock), "damage" (where its disk is corrupted)
//   - a client, numbered from 0: "think", "endpoint", "request" and "reply" (their latency), "workload"
//
// For example:
//
//	benign
//	pin election S2 1.1 0
//	pin latency S1>S2 AppendEntries 3.7 2000000
//	pin think 0 0.5 1000
//
// # Rules for the lessons
//
// Six more rules, used by the lessons, take no expression and can only be turned off:
//
//   - "rule commit-needs-quorum false": A leader commits an entry as soon as it's on the leader's own disk.
//   - "rule vote-is-restored false": A member forgets its vote when it restarts.
//   - "rule read-is-confirmed false": Any member serves linearizable reads straight from its own store.
//   - "rule vote-is-saved-first false": A member sends its vote before saving it to disk.
//   - "rule log-outlasts-term false": A member drops its uncommitted entries when it sees a higher term.
//   - "rule commit-is-final false": A follower lets a leader overwrite committed entries. A leader will try this only
//     if another rule is also wrong.
//
// # Tests of real programs
//
// When Castaway saves a test of a real program as a scenario, it might also write these options:
//
//   - "--token N" or "--jwt N" records the kind of token used, where "N" is the revision of the users and roles at
//     login.
//   - "--invalid-token" represents an expired token.
//   - "--full-access" marks a request that the cluster itself sent.
//
// For example:
//
//	at 2s client you --user anna --token 8 watch config/ --prefix
//	at 3s client you --user anna --jwt 8 get config/size
//	at 4s client you --invalid-token get config/size
//	at 5s client you --full-access compaction 2
//
// A saved run of real clients can contain requests that etcdctl can't express, such as one that raises an alarm. These
// are written as "encoded", followed by their log entry in base64. The same form is used for requests over 64 KiB and
// for transactions nested more than four levels deep.
//
//	at 1s client you encoded CwEBAgEDAQA=
//
// [reference]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/scenario.md
package scenario
