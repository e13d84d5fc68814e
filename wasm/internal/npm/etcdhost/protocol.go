package etcdhost

// Op is the kind of a Command.
type Op string

// The first command is StartNode, StartCluster or RunSeeds.
const (
	// StartNode starts a single node in memory.
	StartNode Op = "startNode"
	// StartCluster starts a simulated cluster, and ends when that has a leader.
	StartCluster Op = "startCluster"
	// RunSeeds conducts a test whose seeds JavaScript runs, each with a host of its own. It outputs a Trial for each
	// run, and then waits for an Attempt. Both are JSON.
	RunSeeds Op = "runSeeds"
	// Call is a gRPC call. Its data are encoded messages.
	Call Op = "call"
	// Socket is a connection to a member. Its data are those of TCP.
	Socket Op = "socket"
	// Process is one instance of the program under test. Its input is the name of each client that it creates.
	// It outputs an empty message when the instance crashes, and ends when it's time to start the next one.
	Process Op = "process"
	// Exec executes a fault.
	Exec Op = "exec"
	// ExpireLease revokes a lease.
	ExpireLease Op = "expireLease"
	// WaitForFaults lets the random faults have their first minute, and ends all but a permanent one.
	WaitForFaults Op = "waitForFaults"
	// EndFaults stops the random faults, and ends all others.
	EndFaults Op = "endFaults"
	// Check checks the run so far.
	Check Op = "check"
)

// Command begins an operation.
type Command struct {
	Op Op `json:"op"`
	// Cluster is for StartCluster.
	Cluster *ClusterConfig `json:"cluster,omitempty"`
	// First and Seeds are the first run and the number of seeds, for RunSeeds, unless Environment selects others.
	First *Trial `json:"first,omitempty"`
	Seeds int    `json:"seeds,omitempty"`
	// Environment has entries of the form NAME=VALUE.
	Environment []string `json:"environment,omitempty"`
	// Test names the test in the HTML report of RunSeeds.
	Test string `json:"test,omitempty"`
	// Client and Member are the ends of a Call or Socket. Members are numbered from 1.
	Client string `json:"client,omitempty"`
	Member int    `json:"member,omitempty"`
	// Call is for Call.
	Call *CallOptions `json:"call,omitempty"`
	// URLs has the client URL of each member, for StartNode and StartCluster.
	URLs []string `json:"urls,omitempty"`
	// Text is the fault of Exec, or the decimal ID for ExpireLease.
	Text string `json:"text,omitempty"`
	// Clients names the clients that Exec can refer to, even if they have sent nothing yet.
	Clients []string `json:"clients,omitempty"`
}

// ClusterConfig configures a simulated cluster.
type ClusterConfig struct {
	Members int    `json:"members"`
	Seed    uint64 `json:"seed"`
	// Faults enables the seed's random faults. With and Without are as in faults.Set.
	Faults  bool     `json:"faults"`
	With    []string `json:"with,omitempty"`
	Without []string `json:"without,omitempty"`
	// Only is as in Trial.
	Only string `json:"only,omitempty"`
}

// CallOptions describes a gRPC call.
type CallOptions struct {
	// Method is the full name, such as /etcdserverpb.KV/Range.
	Method string `json:"method"`
	// Metadata has keys and values alternately.
	Metadata     []string `json:"metadata"`
	WaitForReady bool     `json:"waitForReady"`
	// MaxResponseBytes limits each message from the member.
	MaxResponseBytes int `json:"maxResponseBytes"`
	// KeepAliveTime and KeepAliveTimeout are those of the channel, in milliseconds. A time of 0 turns pings off.
	KeepAliveTime    int `json:"keepAliveTime"`
	KeepAliveTimeout int `json:"keepAliveTimeout"`
}

// Result ends an operation.
type Result struct {
	// Code is a status code of gRPC, which is 0 after success. Otherwise, Error says what is wrong.
	Code  int    `json:"code"`
	Error string `json:"error"`
	// Report is the result of Check.
	Report *Report `json:"report,omitempty"`
	// Conclusion is the result of RunSeeds.
	Conclusion *Conclusion `json:"conclusion,omitempty"`
}

// Report describes a run of a cluster.
type Report struct {
	// Problem says why the run does not pass, or is "". Warning describes a weakness that does not fail the run.
	Problem string `json:"problem"`
	Warning string `json:"warning"`
	// Hash covers everything that has happened in the cluster. It has 16 hexadecimal digits.
	Hash string `json:"hash"`
	// Steps has a line for each request, watch event and fault, with repetitions folded.
	Steps string `json:"steps"`
	// Scenario is the text of a scenario file, from which "castaway run" replays the run with the same hash.
	Scenario string `json:"scenario"`
	// Faults describes each random fault so far.
	Faults []string `json:"faults"`
	// Result is for internal use, as the field of the same name in Attempt. Its format is private.
	Result string `json:"result"`
}

// Trial selects a run of a test.
type Trial struct {
	Seed uint64 `json:"seed"`
	// Only has the numbers of the faults that are injected, such as "2,5" or "none". It is "" for all.
	Only string `json:"only"`
}

// Attempt is what has become of a Trial.
type Attempt struct {
	// Result is that of the Report at the end of the run, or "" if the run was interrupted.
	Result string `json:"result"`
	// Failure explains how the program has failed. Signature tells that failure from others, or is "" if there is none.
	Failure   string `json:"failure"`
	Signature string `json:"signature"`
	// Scenario is that of the Report if the run has failed, and otherwise "".
	Scenario string `json:"scenario"`
	// HasProcess is set if the test called cluster.process.
	HasProcess bool `json:"hasProcess"`
}

// Conclusion is the result of a test that has passed or failed. One that has done neither ends with an error.
type Conclusion struct {
	// Text describes the pass or the failure.
	Text string `json:"text"`
	// Passed lists the seeds that count as tested, and Warnings describes the weaknesses of a pass.
	Passed   []uint64 `json:"passed,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	// Failure is absent after a pass.
	Failure *Failure `json:"failure,omitempty"`
}

// Failure identifies the smallest run that has failed.
type Failure struct {
	// Attempt is the index of that run among all attempts.
	Attempt int `json:"attempt"`
	// Seed is the run's seed, and Command tells the user how to reproduce the run.
	Seed    uint64 `json:"seed"`
	Command string `json:"command"`
	// Page is the HTML report.
	Page string `json:"page"`
	// IsBug is set if Castaway is to blame.
	IsBug bool `json:"isBug"`
}
