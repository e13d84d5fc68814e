package scenario

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

const fullScenario = `castaway 1
# Every word of the language.
members 5
seed 42
rules paper
timing election 100ms..0.2s heartbeat 20ms
network latency 1ms drop 0.5%
disk write 10us..50µs sync 500us..2ms

client A  B cas-counter counter increments 10 think 1ms..2ms timeout 500ms   # two of them
client W manual timeout 2m
at 1s partition S1 S2 | S3 leader S5
at 1s client A@S2 put "a b" 'c'
at 1500ms client you get counter
at 2s heal S1 S2 | S3
at 2.5s crash leader
at 2500000001ns crash S2
at 3s restart S2
at 3s restart
at 4s isolate leader
at 5s heal
run 20s
expect verdict linearizable
expect value "a b" c
expect increments counter
expect leader
expect leader S2
`

func mustRead(t *testing.T, text string) *Scenario {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestParse(t *testing.T) {
	s := mustRead(t, fullScenario)
	want := raftsim.DefaultConfig(5)
	want.Seed = 42
	want.Options = raft.PaperOptions()
	want.Timing = raftsim.Timing{
		Election:  unit.Range{Min: 100 * unit.Millisecond, Max: 200 * unit.Millisecond},
		Heartbeat: 20 * unit.Millisecond,
	}
	want.Network = action.Link{Latency: action.Latency{Range: unit.Range{Min: unit.Millisecond, Max: unit.Millisecond}}, Drop: 5000}
	got := s.Config()
	if got.Members != want.Members || got.Seed != want.Seed || got.Options != want.Options ||
		got.Timing != want.Timing || got.Network != want.Network || got.Disk != want.Disk {
		t.Errorf("Config = %+v; want %+v", got, want)
	}

	clients := []raftsim.Client{
		{Name: "A", Workload: &workload.CASCounter{Key: "counter", Increments: 10}, Think: unit.Range{Min: 1e6, Max: 2e6}, Timeout: 5e8},
		{Name: "B", Workload: &workload.CASCounter{Key: "counter", Increments: 10}, Think: unit.Range{Min: 1e6, Max: 2e6}, Timeout: 5e8},
		{Name: "W", Manual: true, Timeout: 120 * unit.Second},
		{Name: "you", Timeout: unit.Second, Manual: true},
	}
	if !reflect.DeepEqual(got.Clients, clients) {
		t.Errorf("clients = %+v; want %+v", got.Clients, clients)
	}

	leader := action.Leader
	schedule := []action.Scheduled{
		{At: 1e9, Action: action.Partition{A: []action.Target{1, 2}, B: []action.Target{3, leader, 5}}},
		{At: 1e9, Action: action.Invoke{Client: "A", Member: 2, Request: kv.PutRequest{Key: "a b", Value: "c"}}},
		{At: 15e8, Action: action.Invoke{Client: "you", Member: leader, Request: get("counter", "")}},
		{At: 2e9, Action: action.Heal{A: []action.Target{1, 2}, B: []action.Target{3}}},
		{At: 25e8, Action: action.Crash{Member: leader}},
		{At: 25e8 + 1, Action: action.Crash{Member: 2}},
		{At: 3e9, Action: action.Restart{Member: 2}},
		{At: 3e9, Action: action.Restart{}},
		{At: 4e9, Action: action.Partition{A: []action.Target{leader}}},
		{At: 5e9, Action: action.Heal{}},
	}
	if !reflect.DeepEqual(got.Schedule, schedule) {
		t.Errorf("schedule = %+v; want %+v", got.Schedule, schedule)
	}
	if s.Length() != 20*unit.Second || s.Rules() != "paper" {
		t.Errorf("length %d, rules %s", s.Length(), s.Rules())
	}
}

func TestFormat(t *testing.T) {
	const want = `castaway 1
# Every word of the language.
members 5
seed 42
rules paper
timing election 100ms..200ms heartbeat 20ms
network latency 1ms drop 0.5%
disk write 10us..50us sync 500us..2ms

client A B cas-counter counter increments 10 think 1ms..2ms timeout 500ms # two of them
client W manual timeout 120s
at 1s partition S1 S2 | S3 leader S5
at 1s client A@S2 put "a b" c
at 1.5s client you@leader get counter
at 2s heal S1 S2 | S3
at 2.5s crash leader
at 2.500000001s crash S2
at 3s restart S2
at 3s restart
at 4s isolate leader
at 5s heal
run 20s
expect verdict linearizable
expect value 'a b' c
expect increments counter
expect leader any
expect leader S2
`

	s := mustRead(t, fullScenario)
	if got := s.Format(); got != want {
		t.Errorf("Format =\n%s", got)
	}
	if got := s.String(); got != fullScenario {
		t.Errorf("String =\n%s", got)
	}
}

func TestDefaults(t *testing.T) {
	s := mustRead(t, "castaway 1\nrun 1s")
	want := raftsim.DefaultConfig(3)
	want.Seed = 1
	want.Clients = []raftsim.Client{{Name: "you", Timeout: unit.Second, Manual: true}}
	got := s.Config()
	got.Rules, want.Rules = (raftsim.Rules{}), (raftsim.Rules{})
	if !reflect.DeepEqual(got, want) {
		t.Errorf("Config = %+v; want %+v", got, want)
	}
	if s.Rules() != "etcd" {
		t.Errorf("rules %s", s.Rules())
	}
}

func TestParseErrors(t *testing.T) {
	const head = "castaway 1\n"
	thousand := head + "client"
	for i := range raftsim.MaxClients {
		thousand += fmt.Sprintf(" c%03d", i)
	}
	var expects strings.Builder

	for i := range 101 {
		fmt.Fprintf(&expects, "expect value k%d 1\n", i)
	}
	tests := []struct{ name, text, want string }{
		{"too many expectations", head + expects.String() + "run 3s\n", `line 102, column 19: expect: too many expectations: expected at most 100`},
		{"empty", "", `line 1, column 1: the file is empty: expected "castaway 1"`},
		{"no version", "members 5\nrun 1s\n", `line 1, column 1: the first line must be "castaway 1", found "members 5"`},
		{"blank first line", "\n" + head, `line 1, column 1: the first line must be "castaway 1", found an empty line or a comment`},
		{"byte order mark", "\ufeff" + head, `line 1, column 1: the first line must be "castaway 1", found "\ufeffcastaway 1"`},
		{"other version", "castaway 2\n", `line 1, column 10: version "2" of the language is unknown: expected "castaway 1"`},
		{"unknown word", head + "\n#\nmembres 5\nrun 1s\n", `line 4, column 1: unknown word "membres": did you mean "members"?`},
		{"no word at all", head + "xyzzy\n", `line 2, column 1: unknown word "xyzzy": expected members, seed, rules, batch, timing, raft-limits, clocks, network, disk, snapshots, quota-backend-bytes, step-budget, corrupt-check-time, beyond-model, continue-after-violation, benign, pin, max-steps, checker, run, bug, rule, client, at, goal, hint, offer, expect, variant, or with`},
		{"long word", head + strings.Repeat("x", 100), `line 2, column 1: unknown word "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"…: expected members, seed, rules, batch, timing, raft-limits, clocks, network, disk, snapshots, quota-backend-bytes, step-budget, corrupt-check-time, beyond-model, continue-after-violation, benign, pin, max-steps, checker, run, bug, rule, client, at, goal, hint, offer, expect, variant, or with`},
		{"twice", head + "seed 1\nrun 1s\nseed 2\n", `line 4, column 1: seed is already on line 2`},
		{"left over", head + "seed 1 2\nrun 1s\n", `line 2, column 8: seed: unexpected "2": expected the end of the line`},
		{"no run", head + "members 3\n\n", `line 3, column 1: the length of the run is missing: add a line such as "run 20s"`},
		{"ten thousand members", head + "members 10000\nrun 1s\n", `line 2, column 9: members: expected a number from 1 to 9, found "10000"`},
		{"no members", head + "members 0\nrun 1s\n", `line 2, column 9: members: expected a number from 1 to 9, found "0"`},
		{"half a member", head + "members 2.5\nrun 1s\n", `line 2, column 9: members: expected a number from 1 to 9, found "2.5"`},
		{"seed", head + "seed -1\nrun 1s\n", `line 2, column 6: seed: expected a number from 0 to 18446744073709551615, found "-1"`},
		{"rules", head + "rules raft\nrun 1s\n", `line 2, column 7: rules: unknown rules "raft": expected etcd or paper`},
		{"not UTF-8", head + "run 1s\nexpect value k \xff\n", `line 3, column 16: not UTF-8: save the file as UTF-8, and write other bytes as "\xff" in double quotes`},
		{"control character", head + "run 1s\x1b[2J\n", `line 2, column 7: control character '\x1b': write it as an escape in double quotes`},
		{"settings", head + "network\nrun 1s\n", `line 2, column 8: network: the line ends too early: expected latency, drop, duplicate, reorder, packet-loss, or bandwidth`},
		{"setting", head + "network latncy 1ms\nrun 1s\n", `line 2, column 9: network: unknown setting "latncy": did you mean "latency"?`},
		{"setting twice", head + "disk sync 1ms sync 1ms\nrun 1s\n", `line 2, column 15: disk: sync is given twice`},
		{"setting without value", head + "disk sync\nrun 1s\n", `line 2, column 10: disk: sync: the line ends too early: expected a time such as 5ms, or 1ms..5ms`},
		{"backwards", head + "network latency 5ms..1ms\nrun 1s\n", `line 2, column 17: network: latency: "5ms..1ms" is in the wrong order: expected the shorter time first`},
		{"chance", head + "network drop 0.5\nrun 1s\n", `line 2, column 14: network: drop: "0.5" is not a probability: expected a percentage such as 0.5%`},
		{"more than all", head + "network drop 100.0001%\nrun 1s\n", `line 2, column 14: network: drop: probability "100.0001%" is more than 100%`},
		{"too fine", head + "network drop 0.00001%\nrun 1s\n", `line 2, column 14: network: drop: probability "0.00001%": the number has too many decimals`},
		{"slow heartbeat", head + "timing heartbeat 1s\nrun 1s\n", `line 2, column 18: timing: the heartbeat interval must be at least 1ms and less than the shortest election timeout`},
		{"no unit", head + "run 20\n", `line 2, column 5: run: "20" is not a time: expected a number and a unit (ns, us, ms, s, or m), such as 20ms or 1.5s`},
		{"no number", head + "run .5s\n", `line 2, column 5: run: time ".5s": expected a number such as 2 or 1.5 before the unit`},
		{"finer than time", head + "run 1.5ns\n", `line 2, column 5: run: time "1.5ns": the number has too many decimals`},
		{"huge", head + "run 99999999999999999999s\n", `line 2, column 5: run: time "99999999999999999999s": the number is too large`},
		{"overflow", head + "run 9223372036s\n", `line 2, column 5: run: time "9223372036s": the number is too large`},
		{"too long", head + "run 61m\n", `line 2, column 5: run: time "61m" is longer than an hour`},
		{"no length", head + "run 0s\n", `line 2, column 5: run: expected more than 0`},
		{"in the past", head + "run 9s\nat 5s heal\nat 3s heal\n", `line 4, column 4: at: 3s is earlier than 5s on a previous line: sort the lines by time`},
		{"negative time", head + "run 9s\nat -3s heal\n", `line 3, column 4: at: time "-3s": expected a number such as 2 or 1.5 before the unit`},
		{"after the end", head + "at 5s heal\nrun 3s\n", `line 2, column 4: at: 5s is after the end of the run at 3s: make the run longer or choose an earlier time`},
		{"no such member", head + "at 1s crash S7\nmembers 5\nrun 3s\n", `line 2, column 13: at: crash: member "S7" does not exist: expected S1, S2, S3, S4, S5, or leader`},
		{"no member at all", head + "at 1s crash s2\nrun 3s\n", `line 2, column 13: at: crash: unknown member "s2": did you mean "S2"?`},
		{"member with zeros", head + "at 1s crash S02\nrun 3s\n", `line 2, column 13: at: crash: unknown member "S02": did you mean "S2"?`},
		{"nobody", head + "at 1s crash\nrun 3s\n", `line 2, column 12: at: crash: the line ends too early: expected a member`},
		{"restart leader", head + "at 1s restart leader\nrun 3s\n", `line 2, column 15: at: restart: the leader is running: expected a member, or nothing to restart all members that are down`},
		{"both sides", head + "at 1s partition S1 | S2 S1\nrun 3s\n", `line 2, column 25: at: partition: S1 is named twice`},
		{"one side", head + "at 1s partition S1 |\nrun 3s\n", `line 2, column 20: at: partition: expected members on both sides of one | or >, such as S1 S2 | S3 S4 S5`},
		{"an empty part", head + "at 1s partition S1 | S2 |\nrun 3s\n", `line 2, column 26: at: partition: the line ends too early: expected a member`},
		{"in two parts", head + "at 1s partition S1 | S2 | S1\nrun 3s\n", `line 2, column 27: at: partition: S1 is in two groups`},
		{"crashed twice", head + "at 1s crash S1 S1\nrun 3s\n", `line 2, column 16: at: crash: S1 is named twice`},
		{"promoted from nothing", head + "at 1s members promote S7\nrun 3s\n", `line 2, column 23: at: members: promote: member "S7" does not exist: expected S1, S2, S3, or leader`},
		{"when never", head + "at 1s when it-rains crash S1\nrun 3s\n", `line 2, column 12: at: when: unknown event "it-rains": expected ` + english.Alternatives(trace.EventNames())},
		{"when and nothing", head + "at 1s when becomes-leader at S1\nrun 3s\n", `line 2, column 32: at: when: the line ends too early: expected ` + english.Alternatives(actionNames)},
		{"when at last", head + "at 1s" + strings.Repeat(" when settled", 11) + " crash S1\nrun 3s\n", `line 2, column 137: at: ` + strings.Repeat("when: ", 11) + `an action can wait for at most 10 events`},
		{"isolate nobody", head + "at 1s isolate\nrun 3s\n", `line 2, column 14: at: isolate: the line ends too early: expected the members to isolate`},
		{"no action", head + "at 1s\nrun 3s\n", `line 2, column 6: at: the line ends too early: expected ` + english.Alternatives(timedKeywords)},
		{"action", head + "at 1s crush S1\nrun 3s\n", `line 2, column 7: at: unknown action "crush": did you mean "crash"?`},
		{"unknown client", head + "client Anna manual\nat 1s client Ana get x\nrun 3s\n", `line 3, column 14: at: client: unknown client "Ana": did you mean "Anna"?`},
		{"client's member", head + "at 1s client you@S9 get x\nrun 3s\n", `line 2, column 14: at: client: you: member "S9" does not exist: expected S1, S2, S3, or leader`},
		{"command", head + "at 1s client you put x\nrun 3s\n", `line 2, column 22: at: client: put: expected a key and a value, found 1 word`},
		{"workload", head + "client A cas-countr x\nrun 3s\n", `line 2, column 22: client: unknown workload "cas-countr": did you mean "cas-counter"?`},
		{"no workload", head + "client A\nrun 3s\n", `line 2, column 9: client: the line ends too early: expected a workload: register, cas-counter, bank, lock, fenced-lock, election, lease, mixed, watch, or manual`},
		{"no name", head + "client manual\nrun 3s\n", `line 2, column 8: client: expected a name before manual`},
		{"name", head + "client A@S1 manual\nrun 3s\n", `line 2, column 8: client: "A@S1" is not a client's name: expected 1 to 32 ASCII letters, digits, -, _ and /`},
		{"name twice", head + "client A A manual\nrun 3s\n", `line 2, column 10: client: client A is named twice`},
		{"client twice", head + "client A manual\nclient A manual\nrun 3s\n", `line 3, column 8: client: client A already exists`},
		{"setting of manual", head + "client A manual think 1ms\nrun 3s\n", `line 2, column 17: client: unknown setting of a client "think": expected timeout`},
		{"no key", head + "client A cas-counter\nrun 3s\n", `line 2, column 21: client: the line ends too early: expected the counter's key`},
		{"empty key", head + "client A cas-counter ''\nrun 3s\n", `line 2, column 22: client: expected the counter's key, found an empty word`},
		{"no increments", head + "client A cas-counter x increments 0\nrun 3s\n", `line 2, column 35: client: increments: expected a number from 1 to 2147483647, found "0"`},
		{"time-out", head + "client A manual timeout 0s\nrun 3s\n", `line 2, column 25: client: timeout: expected more than 0`},
		{"too many clients", thousand + " d watch k\nrun 3s\n", `line 2, column 5016: client: too many clients: expected at most 1000 that are not manual`},
		{"too many lines", head + strings.Repeat("\n", 200_000), `line 200001, column 1: the text is longer than 200000 lines`},
		{"a hundred thousand clients", head + "client" + strings.Repeat(" c", 100_000) + " manual\nrun 3s\n", `line 2, column 10: client: client c is named twice`},
		{"option", head + "rules etcd lease-raed\nrun 1s\n", `line 2, column 12: rules: unknown option "lease-raed": did you mean "lease-read"?`},
		{"option twice", head + "rules etcd forward no-forward\nrun 1s\n", `line 2, column 20: rules: forward is given twice`},
		{"lease reads alone", head + "rules paper lease-read\nrun 1s\n", `line 2, column 13: rules: lease-read needs check-quorum and stickiness`},
		{"drift", head + "clocks drift 5%\nrun 1s\n", `line 2, column 14: clocks: drift: "5%" is not in parts per million: expected a value such as 100ppm`},
		{"too much drift", head + "clocks drift 900001ppm\nrun 1s\n", `line 2, column 14: clocks: drift: "900001ppm" is more than 900000ppm`},
		{"shape", head + "network latency 1ms..2ms heavy-tial\nrun 1s\n", `line 2, column 26: network: latency: unknown shape "heavy-tial": did you mean "heavy-tail"?`},
		{"no time at all", head + "network latency 1ns\nrun 1s\n", `line 2, column 17: network: latency: expected a latency of at least 1us`},
		{"bandwidth", head + "network bandwidth 1MB\nrun 1s\n", `line 2, column 19: network: bandwidth: "1MB" is not a size: expected a whole number and a unit (B, KiB, MiB, or GiB), such as 64KiB`},
		{"no bandwidth", head + "network bandwidth 0B\nrun 1s\n", `line 2, column 19: network: bandwidth: expected more than 0, or unlimited`},
		{"half a byte", head + "snapshots chunk 0.5KiB\nrun 1s\n", `line 2, column 17: snapshots: chunk: "0.5KiB" is not a size: expected a whole number and a unit (B, KiB, MiB, or GiB), such as 64KiB`},
		{"no chunk", head + "snapshots chunk 0B\nrun 1s\n", `line 2, column 17: snapshots: chunk: "0B" is not a size from 1B to 1GiB`},
		{"kind of choice", head + "pin latncy S1>S2 AppendEntries 1.1 0\nrun 1s\n", `line 2, column 5: pin: unknown kind of choice "latncy": did you mean "latency"?`},
		{"link of a pin", head + "pin latency S1 AppendEntries 1.1 0\nrun 1s\n", `line 2, column 13: pin: expected a link such as S1>S2, found "S1"`},
		{"message of a pin", head + "pin latency S1>S2 AppendEntry 1.1 0\nrun 1s\n", `line 2, column 19: pin: unknown message "AppendEntry": did you mean "AppendEntries"?`},
		{"number of a pin", head + "pin election S1 11 0\nrun 1s\n", `line 2, column 17: pin: expected a term and a sequence number, such as 3.7, found "11"`},
		{"pinned twice", head + "pin think 0 0.1 5\npin think 0 0.1 6\nrun 1s\n", `line 3, column 17: pin: there is already a pin for think 0 0.1`},
		{"checker", head + "checker step 5\nrun 1s\n", `line 2, column 9: checker: unknown setting "step": did you mean "steps"?`},
		{"time to live", head + "client A lease s/ ttl 1.5s\nrun 1s\n", `line 2, column 23: client: ttl: "1.5s" is not a time to live: expected whole seconds such as 5s`},
		{"accounts", head + "client A bank b/ accounts 1\nrun 1s\n", `line 2, column 27: client: accounts: expected a number from 2 to 100, found "1"`},
		{"endpoint", head + "client A register r endpoint S4\nrun 1s\n", `line 2, column 30: client: endpoint: member "S4" does not exist: expected S1, S2, S3, or leader`},
		{"endpoint word", head + "client A register r endpoint leadr\nrun 1s\n", `line 2, column 30: client: endpoint: unknown member "leadr": did you mean "leader"?`},
		{"resource", head + "client A lock l\nrun 1s\n", `line 2, column 16: client: the line ends too early: expected the key that the lock protects`},
		{"nothing to watch", head + "client A watch b a\nrun 1s\n", `line 2, column 18: client: the range from b up to a is empty: the second key must come after the first`},
		{"torn", head + "at 1s crash S1 tron\nrun 3s\n", `line 2, column 16: at: crash: unknown word "tron": did you mean "torn"?`},
		{"sign", head + "at 1s clock S1 rate 5ppm\nrun 3s\n", `line 2, column 21: at: clock: "5ppm" is not a rate: expected a sign first, as in +100ppm or -100ppm`},
		{"jump", head + "at 1s clock S1 jump +5\nrun 3s\n", `line 2, column 21: at: clock: "5" is not a time: expected a number and a unit (ns, us, ms, s, or m), such as 20ms or 1.5s`},
		{"what of the clock", head + "at 1s clock S1 rat +5ppm\nrun 3s\n", `line 2, column 16: at: clock: unknown word "rat": did you mean "rate"?`},
		{"pause", head + "at 1s pause clint you 5s\nrun 3s\n", `line 2, column 13: at: pause: unknown word "clint": did you mean "client"?`},
		{"pause of a client", head + "at 1s pause client yu 5s\nrun 3s\n", `line 2, column 20: at: pause: unknown client "yu": did you mean "you"?`},
		{"flap", head + "at 1s flap S1\nrun 3s\n", `line 2, column 12: at: flap: "S1" is not a time: expected a number and a unit (ns, us, ms, s, or m), such as 20ms or 1.5s`},
		{"fast flap", head + "at 1s flap 1us S1\nrun 3s\n", `line 2, column 12: at: flap: a period of 1us is shorter than 1ms`},
		{"link", head + "at 1s link S1 latncy 1ms\nrun 3s\n", `line 2, column 15: at: link: unknown word "latncy": did you mean "latency"?`},
		{"link without more", head + "at 1s link S1\nrun 3s\n", `line 2, column 14: at: link: the line ends too early: expected latency, drop, duplicate, reorder, packet-loss, bandwidth, or normal`},
		{"message", head + "at 1s drop S1>S2 AppendEntris 1.1\nrun 3s\n", `line 2, column 18: at: drop: unknown message "AppendEntris": did you mean "AppendEntries"?`},
		{"link of a message", head + "at 1s drop S1>S9 AppendEntries 1.1\nrun 3s\n", `line 2, column 18: at: drop: member "S9" does not exist: expected S1, S2, S3, or leader`},
		{"delay", head + "at 1s delay S1>S2 AppendEntries 1.1\nrun 3s\n", `line 2, column 36: at: delay: the line ends too early: expected by`},
		{"fault", head + "at 1s disk S1 flop log\nrun 3s\n", `line 2, column 15: at: disk: unknown fault "flop": did you mean "flip"?`},
		{"part", head + "at 1s disk S1 flip logs\nrun 3s\n", `line 2, column 20: at: disk: unknown part "logs": did you mean "log"?`},
		{"room", head + "at 1s disk S1 full 4K\nrun 3s\n", `line 2, column 20: at: disk: "4K" is not a size: expected a whole number and a unit (B, KiB, MiB, or GiB), such as 64KiB`},
		{"change", head + "at 1s members ad S4\nrun 3s\n", `line 2, column 15: at: members: unknown change "ad": did you mean "add"?`},
		{"old member", head + "at 1s members add S3\nrun 3s\n", `line 2, column 19: at: members: add: S3 is one of the initial members: expected a new member from S4 to S32`},
		{"changed twice", head + "at 1s members add S4 S4\nrun 3s\n", `line 2, column 22: at: members: add: S4 is named twice`},
		{"watch of a busy client", head + "client A cas-counter n\nat 1s client A watch k\nrun 3s\n", `line 3, column 14: at: client: client A has a workload: only a manual client accepts watch commands`},
		{"say", head + "at 1s say\nrun 3s\n", `line 2, column 10: at: say: the line ends too early: expected a sentence in quotes`},
		{"say two words", head + "at 1s say a b\nrun 3s\n", `line 2, column 13: at: unexpected "b": expected the end of the line`},
		{"marked twice", head + "at 1s mark m\nat 2s mark m\nrun 3s\n", `line 3, column 12: at: mark: there is already a mark "m" at 1s`},
		{"event", head + "goal g becomes-leadr\nrun 3s\n", `line 2, column 8: goal: unknown event "becomes-leadr": did you mean "becomes-leader"?`},
		{"event at the leader", head + "goal g becomes-leader at leader\nrun 3s\n", `line 2, column 26: goal: expected a member's name such as S1, found "leader"`},
		{"hint without a goal", head + "hint h\nrun 3s\n", `line 2, column 6: hint: there is no goal before it: put each hint after its goal`},
		{"offer without a goal", head + "offer o heal\nrun 3s\n", `line 2, column 9: offer: there is no goal before it: put each offer after its goal`},
		{"offer of nothing", head + "goal g settled\noffer o\nrun 3s\n", `line 3, column 8: offer: the line ends too early: expected ` + english.Alternatives(actionNames)},
		{"offer for a stranger", head + "goal g settled\noffer o crash S9\nrun 3s\n", `line 3, column 15: offer: crash: member "S9" does not exist: expected S1, S2, S3, or leader`},
		{"condition", head + "goal g is leadr any\nrun 3s\n", `line 2, column 11: goal: is: unknown condition "leadr": did you mean "leader"?`},
		{"no condition", head + "goal g is value x 1 and\nrun 3s\n", `line 2, column 24: goal: is: the line ends too early: expected leader, leaders, term, split-vote, value, absent, logged, down, up, isolated, voter, removed, equal, behind, unanswered, stale, fresh, linearizable, lost, or violated`},
		{"state of a stranger", head + "goal g is stale B\nrun 3s\n", `line 2, column 17: goal: is: unknown client "B": expected you`},
		{"no time", head + "goal g is equal for ever\nrun 3s\n", `line 2, column 21: goal: "ever" is not a time: expected a number and a unit (ns, us, ms, s, or m), such as 20ms or 1.5s`},
		{"amount", head + "expect elections many\nrun 3s\n", `line 2, column 18: expect: elections: expected a number from 0 to 2147483647, found "many"`},
		{"amount backwards", head + "expect elections 3..1\nrun 3s\n", `line 2, column 18: expect: elections: expected a number from 3 to 2147483647, found "1"`},
		{"property", head + "expect holds ElectionSaftey\nrun 3s\n", `line 2, column 14: expect: holds: unknown property "ElectionSaftey": did you mean "ElectionSafety"?`},
		{
			"changes that exclude each other", head + "at 0s crash S1\nat 0s say hello\nat 1s members add S4 add-voter S5\nrun 3s\n",
			`line 4, column 7: at: members: S5 would vote immediately but others only later: make two changes`,
		},
		{"no goals", head + "expect goals\nrun 3s\n", `line 2, column 8: expect: goals: there is no goal`},
		{"no bank", head + "expect bank b/\nrun 3s\n", `line 2, column 13: expect: bank: no bank client uses the prefix "b/"`},
		{"no lock", head + "expect stale-writes l 0\nrun 3s\n", `line 2, column 21: expect: stale-writes: no client takes the lock "l"`},
		{"expectation", head + "expect values x 1\nrun 3s\n", `line 2, column 8: expect: unknown expectation "values": did you mean "value"?`},
		{"verdict", head + "expect verdict fine\nrun 3s\n", `line 2, column 16: expect: verdict: unknown verdict "fine": expected linearizable, violation, excused, or undecided`},
		{"leader", head + "expect leader nobody\nrun 3s\n", `line 2, column 15: expect: leader: unknown leader "nobody": expected S1, S2, S3, any, or none`},
		{"nobody increments", head + "client A cas-counter x\nexpect increments y\nrun 3s\n", `line 3, column 19: expect: increments: no client increments "y"`},
		{"expected twice", head + "expect leader any\nexpect leader\nrun 3s\n", `line 3, column 8: expect: expect leader any is already on an earlier line`},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := Parse(test.text)
			var problem *Error
			if !errors.As(err, &problem) || err.Error() != test.want {
				t.Errorf("Parse:\n%v; want\n%s", err, test.want)
			}
		})
	}
}

// endlessReader is a file without an end.
type endlessReader struct{}

func (endlessReader) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = '\n'
	}
	return len(b), nil
}

func TestReadIsBounded(t *testing.T) {
	_, err := Read(endlessReader{})
	const want = "line 16777217, column 1: the text is longer than 16777216 bytes"
	if err == nil || err.Error() != want {
		t.Errorf("Read: %v; want %s", err, want)
	}
}

func get(key, end string) kv.RangeRequest { return kv.RangeRequest{Key: key, End: end} }

// The work for an offer does not grow with the schedule or the clients. Allocations stand in for time.
func TestOffersCostLittle(t *testing.T) {
	var text strings.Builder
	text.WriteString("castaway 1\nrun 1s\nat 0s members add S4\ngoal g settled\n")
	for i := range 1000 {
		fmt.Fprintf(&text, "client c%d manual\nat 1s client c%d put k v\n", i, i)
	}

	allocations := func(text string) float64 {
		return testing.AllocsPerRun(1, func() {
			if _, err := Parse(text); err != nil {
				t.Fatal(err)
			}
		})
	}

	offers := strings.Repeat("offer a crash S4\noffer b client c7 get k\n", 10)
	if extra := allocations(text.String()+offers) - allocations(text.String()); extra > 5000 {
		t.Errorf("20 offers take %.0f allocations", extra)
	}
}
