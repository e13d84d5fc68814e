package protocol

// VerdictResult is the result of checking a history or a single property.
type VerdictResult string

// The possible results of a check. For properties other than linearizability, ResultLinearizable means "holds".
const (
	ResultLinearizable VerdictResult = "linearizable"
	ResultViolation    VerdictResult = "violation"
	ResultUndecided    VerdictResult = "undecided"
)

// Verdict says whether the run, up to the playback position, is linearizable and satisfies the other checked
// properties.
type Verdict struct {
	Result     VerdictResult `json:"result"`
	Operations int           `json:"operations"`
	// IsEmpty is set while none of the checked operations has a response, so that a pass would prove nothing.
	IsEmpty bool `json:"isEmpty"`
	// SerializableReads counts the reads that are not checked for linearizability, and StaleReads those of them that
	// have missed a write.
	SerializableReads int `json:"serializableReads"`
	StaleReads        int `json:"staleReads"`
	// LeftOut has the sentences that say which operations are not checked, and why. It is "" if all are.
	LeftOut string `json:"leftOut,omitempty"`
	// Reason explains a violation or an undecided result in a sentence.
	Reason string `json:"reason,omitempty"`
	// Checks has one result for each checked property, such as election safety or linearizability.
	Checks []Check `json:"checks"`
	// Skipped gives the latest few actions that haven't taken effect, each with the reason. NumSkipped counts them all.
	Skipped    []string `json:"skipped,omitempty"`
	NumSkipped int      `json:"numSkipped"`
	// ExcusedBy is set if every violation can be explained by an earlier fault that no cluster survives. It describes
	// that fault.
	ExcusedBy string `json:"excusedBy,omitempty"`
	// Cause says which property was violated, when, and by which operations. It is nil if there is no violation.
	Cause *Cause `json:"cause,omitempty"`
	// Harm is a violation that clients can see, or nil. The Cause may be an earlier one, inside Raft.
	Harm *Cause `json:"harm,omitempty"`
	// CrossCheck is porcupine's latest opinion on the history, or nil if it has none.
	CrossCheck *CrossCheck `json:"crossCheck,omitempty"`
}

// CrossCheck says whether porcupine confirms the verdict on the linearizability of the history.
type CrossCheck struct {
	Text string `json:"text"`
	// Confirms is set if porcupine has reached the same verdict, for the whole history so far.
	Confirms bool `json:"confirms"`
	// Disagreed is set if porcupine and Castaway's checker reach opposite verdicts, which is a bug in Castaway.
	Disagreed bool `json:"disagreed"`
}

// Check says whether a run satisfies one property, such as election safety or linearizability.
type Check struct {
	Name   string        `json:"name"`
	Result VerdictResult `json:"result"`
	Reason string        `json:"reason,omitempty"`
}

// Cause explains a violation to the user: which property failed, when, and which operations and members are involved.
type Cause struct {
	// Time is the simulated time at which the violation first became observable.
	Time int64 `json:"time"`
	// Property is the name of the violated property. Text explains the violation in sentences.
	Property string   `json:"property"`
	Text     []string `json:"text"`
	// Ops holds the history indexes of the client operations that contradict each other.
	Ops []int `json:"ops"`
	// Members holds the IDs of the cluster members involved in the violation.
	Members []int `json:"members"`
	// Bars holds the operations to draw, if the property is linearizability. Text is then one sentence.
	Bars []Bar `json:"bars,omitempty"`
}

// Bar is an operation in a figure of the history.
type Bar struct {
	Client string `json:"client"`
	Member int    `json:"member"`
	// Call and Return are logical times, so no two are equal. Return and Revision are 0 if the outcome is unknown.
	Call     int64 `json:"call"`
	Return   int64 `json:"return"`
	Revision int64 `json:"revision"`
	// Request and Response are labels, such as "read lunch" and "pizza".
	Request  string `json:"request"`
	Response string `json:"response"`
	// Blamed marks the response that the checker could not explain.
	Blamed bool `json:"blamed"`
	// Uncounted marks a serializable read, which the checker leaves out. Stale is set if that read has missed a write.
	Uncounted bool `json:"uncounted"`
	Stale     bool `json:"stale"`
}
