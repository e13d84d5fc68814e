package etcdhost

// Op is the kind of a Command.
type Op string

// The first command is StartNode or StartCluster.
const (
	// StartNode starts a single node in memory.
	StartNode Op = "startNode"
	// StartCluster starts a simulated cluster, and ends when that has a leader.
	StartCluster Op = "startCluster"
	// Call is a gRPC call. Its data are encoded messages.
	Call Op = "call"
	// Socket is a connection to a member. Its data are those of TCP.
	Socket Op = "socket"
	// Exec executes a fault.
	Exec Op = "exec"
	// ExpireLease revokes a lease.
	ExpireLease Op = "expireLease"
	// WaitForFaults ends when the random faults are over.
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
	// Client and Member are the ends of a Call or Socket. Members are numbered from 1.
	Client string `json:"client,omitempty"`
	Member int    `json:"member,omitempty"`
	// Call is for Call.
	Call *CallOptions `json:"call,omitempty"`
	// URLs has the client URL of each member, for StartNode and StartCluster.
	URLs []string `json:"urls,omitempty"`
	// Text is the fault of Exec, the decimal ID for ExpireLease, or for Check, the Tally of the previous Report.
	Text string `json:"text,omitempty"`
	// Clients names the clients that Exec can refer to, even if they have sent nothing yet.
	Clients []string `json:"clients,omitempty"`
}

// ClusterConfig configures a simulated cluster.
type ClusterConfig struct {
	Members int    `json:"members"`
	Seed    uint64 `json:"seed"`
	// Faults enables the seed's random faults, except for the kinds in Without.
	Faults  bool     `json:"faults"`
	Without []string `json:"without,omitempty"`
	// Only, unless it is absent, has the numbers of the faults that are injected.
	Only []int `json:"only,omitempty"`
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
}

// Result ends an operation.
type Result struct {
	// Code is a status code of gRPC, which is 0 after success. Otherwise, Error says what is wrong.
	Code  int    `json:"code"`
	Error string `json:"error"`
	// Report is the result of Check.
	Report *Report `json:"report,omitempty"`
}

// Verdict is what the check of a run says about the cluster.
type Verdict string

const (
	// Correct means that the cluster has kept all of etcd's guarantees.
	Correct Verdict = "correct"
	// Untested means that no client has sent a request, or that a fault that the test has chosen never happened.
	Untested Verdict = "untested"
	// Bug means that the cluster has violated a guarantee, which is a bug of Castaway.
	Bug Verdict = "bug"
	// Undecided means that the check could not be completed.
	Undecided Verdict = "undecided"
)

// Report describes a run of a cluster.
type Report struct {
	Verdict Verdict `json:"verdict"`
	// Reason explains any verdict but "correct".
	Reason string `json:"reason"`
	// Hash covers everything that has happened in the cluster. It has 16 hexadecimal digits.
	Hash string `json:"hash"`
	// Narrative has a line for each of the first faults and their consequences, and for the last events.
	Narrative string `json:"narrative"`
	// Scenario repeats the run in castaway run, to the same hash.
	Scenario string `json:"scenario"`
	// Faults are the random faults so far.
	Faults []Fault `json:"faults"`
	// HasFaults is set if a fault has happened, random or chosen.
	HasFaults bool `json:"hasFaults"`
	// Skipped describes each fault of the test's choice that was impossible when it was due.
	Skipped []string `json:"skipped"`
	// Summary says what the clients have experienced in the seeds so far. Tally encodes that for the next Check.
	Summary string `json:"summary"`
	Tally   string `json:"tally"`
}

// Fault is a random fault that was injected.
type Fault struct {
	// Number is the fault's position in its seed's sequence, from 1.
	Number int    `json:"number"`
	Kind   string `json:"kind"`
	// Text has the fault's commands.
	Text string `json:"text"`
}
