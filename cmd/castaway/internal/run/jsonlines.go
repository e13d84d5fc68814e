package run

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// jsonPrinter prints a run as one JSON object per line: the scenario, events, history, expectations and result.
// docs/reference/cli.md documents the fields.
type jsonPrinter struct {
	out     *cli.Output
	encoder *json.Encoder
	// err is the first error of the encoder.
	err error
}

func newJSONPrinter(out *cli.Output) *jsonPrinter {
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	return &jsonPrinter{out: out, encoder: encoder}
}

// writeLine encodes line as one line of JSON. After the first error, which is kept in j.err, it does nothing.
func (j *jsonPrinter) writeLine(line any) {
	if j.err == nil {
		j.err = j.encoder.Encode(line)
	}
}

// scenarioLine is the first line of castaway run --json. It describes the scenario that is run.
type scenarioLine struct {
	Type    string   `json:"type"`
	Text    string   `json:"text"`
	Seed    string   `json:"seed"`
	Members int      `json:"members"`
	Clients []string `json:"clients"`
}

// writeScenario writes a scenarioLine for s.
func (j *jsonPrinter) writeScenario(s *scenario.Scenario) {
	c := s.Config()
	line := scenarioLine{Type: "scenario", Text: s.String(), Seed: strconv.FormatUint(c.Seed, 10), Members: c.Members}
	for _, client := range c.Clients {
		line.Clients = append(line.Clients, client.Name)
	}
	j.writeLine(line)
}

// eventLine is a trace.Event in the output of castaway run --json.
type eventLine struct {
	Type     string `json:"type"`
	Time     int64  `json:"time"`
	Kind     string `json:"kind"`
	Member   string `json:"member,omitempty"`
	Peer     string `json:"peer,omitempty"`
	Term     uint64 `json:"term,omitempty"`
	Index    uint64 `json:"index,omitempty"`
	Role     string `json:"role,omitempty"`
	Number   uint64 `json:"number,omitempty"`
	Message  string `json:"message,omitempty"`
	Contents object `json:"contents,omitempty"`
	Client   string `json:"client,omitempty"`
	Op       *int   `json:"op,omitempty"`
	Request  string `json:"request,omitempty"`
	Response any    `json:"response,omitempty"`
	Watch    object `json:"watch,omitempty"`
	Error    string `json:"error,omitempty"`
	Action   string `json:"action,omitempty"`
	Cause    string `json:"cause,omitempty"`
	Text     string `json:"text,omitempty"`
}

// event implements printer by writing an eventLine for e.
func (j *jsonPrinter) event(e *trace.Event) {
	line := eventLine{
		Type: "event", Time: int64(e.Time), Kind: e.Kind.String(),
		Member: memberName(e.Member), Peer: memberName(e.Peer), Term: uint64(e.Term), Index: uint64(e.Index),
		Number: e.N, Client: e.Client, Response: history.ResponseJSON(e.Response), Cause: e.Cause.Name(),
	}

	if e.Kind == trace.RoleChanged {
		line.Role = e.Role.String()
	}
	if e.Request != nil {
		line.Request = kv.Command(e.Request)
	}
	if e.Err != nil {
		line.Error = e.Err.Error()
	}
	if e.Message != nil {
		line.Message = messageNames[raft.KindOf(e.Message)]
		line.Contents = messageContents(e.Message)
	}
	if e.WatchResponse != nil {
		line.Watch = watchContents(e.WatchResponse)
	}

	// These are the events of client operations. Op is a pointer, so that operation 0 is not omitted.
	if e.Kind >= trace.OpInvoked && e.Kind <= trace.OpUnknown {
		line.Op = &e.Op
	}
	if e.Action != nil {
		line.Action = fmt.Sprint(e.Action)
	}
	line.Text, _ = e.Sentence()
	j.writeLine(line)
}

// expectationLine is the result of one of the scenario's expect statements in the output of castaway run --json.
type expectationLine struct {
	Type  string `json:"type"`
	Text  string `json:"text"`
	Holds bool   `json:"holds"`
	Found string `json:"found"`
}

// resultLine is the last line of castaway run --json. It holds the verdict and the hash of the run.
type resultLine struct {
	Type       string `json:"type"`
	OK         bool   `json:"ok"`
	Verdict    string `json:"verdict"`
	Operations int    `json:"operations"`
	// Serializable counts the reads that were not checked for linearizability, and Stale those that missed a write.
	Serializable int    `json:"serializable,omitempty"`
	Stale        int    `json:"stale,omitempty"`
	Reason       string `json:"reason,omitempty"`
	Conflict     []int  `json:"conflict,omitempty"`
	Elections    int    `json:"elections"`
	Hash         string `json:"hash"`

	CrossCheck crossCheckResult `json:"cross_check"`
	Evidence   []trace.Table    `json:"evidence,omitempty"`
	Status     string           `json:"status"`
	Checks     []checkResult    `json:"checks"`
}

// checkResult is the JSON form of a check.Check.
type checkResult struct {
	Kind    check.Kind               `json:"kind"`
	Subject string                   `json:"subject,omitempty"`
	Result  linearize.PropertyResult `json:"result"`
	Reason  string                   `json:"reason,omitempty"`
	Text    string                   `json:"text"`
	Excuse  *excuseResult            `json:"excuse,omitempty"`
}

// excuseResult is the JSON form of a raftsim.Excuse.
type excuseResult struct {
	Fault  string   `json:"fault"`
	Time   int64    `json:"time"`
	Breaks []string `json:"breaks"`
}

func newCheckResults(checks check.List) (results []checkResult) {
	for _, c := range checks {
		result := checkResult{Kind: c.Kind, Subject: c.Subject, Result: c.Result, Reason: c.Reason, Text: c.Text}
		if e := c.Excuse; e != nil {
			result.Excuse = &excuseResult{e.Fault, int64(e.At), e.Breaks}
		}
		results = append(results, result)
	}
	return results
}

// crossCheckResult is the JSON form of the verdicts of our linearizability checker and of porcupine, with porcupine's
// step count.
type crossCheckResult struct {
	Agreement string `json:"agreement"`
	Castaway  string `json:"castaway"`
	Porcupine string `json:"porcupine"`
	Steps     int64  `json:"steps"`
}

// end implements printer by writing the client history, the results of expectations, and the verdict.
func (j *jsonPrinter) end(r *outcome) error {
	if j.err == nil {
		j.err = check.WriteHistory(r.World, j.out)
	}
	for _, e := range r.Expectations {
		j.writeLine(expectationLine{"expectation", e.Text, e.Holds, e.Found})
	}

	checks := r.Checks()
	coverage := r.Coverage()
	j.writeLine(resultLine{
		Type: "result", OK: r.OK(), Status: checks.Status().Name(), Checks: newCheckResults(checks),
		Verdict: r.VerdictName(), Operations: coverage.Operations,
		Serializable: coverage.Serializable, Stale: coverage.Stale,
		Reason: r.Reason(), Conflict: r.Verdict.Conflict, Elections: r.Elections, Hash: r.Hash(),
		CrossCheck: crossCheckResult{
			Agreement: string(r.CrossCheck.Agreement()), Castaway: r.CrossCheck.Main.String(),
			Porcupine: r.CrossCheck.Porcupine.Result.String(), Steps: r.CrossCheck.Porcupine.Steps,
		},
		Evidence: r.World.Evidence(),
	})
	return cli.Failure(cmp.Or(j.err, j.out.Flush()))
}

// memberName returns the display name of member id, such as "S1", or "" if id is 0.
func memberName(id raft.ID) string {
	if id == 0 {
		return ""
	}
	return raft.Name(id)
}

// These names are part of the JSON format and must not change.
var messageNames = [...]string{
	raft.KindRequestVote:          "request-vote",
	raft.KindRequestVoteReply:     "request-vote-reply",
	raft.KindRequestPreVote:       "request-pre-vote",
	raft.KindRequestPreVoteReply:  "request-pre-vote-reply",
	raft.KindAppendEntries:        "append-entries",
	raft.KindAppendEntriesReply:   "append-entries-reply",
	raft.KindForwardProposal:      "forward-proposal",
	raft.KindReadIndex:            "read-index",
	raft.KindReadIndexReply:       "read-index-reply",
	raft.KindInstallSnapshot:      "install-snapshot",
	raft.KindInstallSnapshotReply: "install-snapshot-reply",
	raft.KindTimeoutNow:           "timeout-now",
	raft.KindPing:                 "ping",
	raft.KindPingReply:            "ping-reply",
}
