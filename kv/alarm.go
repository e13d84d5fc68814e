package kv

// Alarm is a type of etcd alarm, such as NOSPACE. Once raised, an alarm is replicated and stays active until a client
// disarms it.
type Alarm uint8

// The alarms. In a request that lists alarms, NoAlarm means all of them.
const (
	NoAlarm Alarm = iota
	// NoSpace means that the store has used up its quota. Puts and lease grants then fail with ErrNoSpace.
	NoSpace
	// Corrupt means that members have different data at the same revision.
	Corrupt
)

// AlarmAction selects whether an AlarmRequest lists, raises, or disarms alarms.
type AlarmAction uint8

// The actions on alarms.
const (
	ListAlarms AlarmAction = iota
	RaiseAlarm
	DisarmAlarm
)

// AlarmRequest lists, raises, or disarms alarms.
type AlarmRequest struct {
	Action AlarmAction
	// Member is the ID of the member whose alarm is raised or disarmed. ListAlarms ignores it.
	Member uint64
	Alarm  Alarm
}

// MemberAlarm is an alarm raised for a particular member.
type MemberAlarm struct {
	Member uint64
	Alarm  Alarm
}

// AlarmResponse is the response to an AlarmRequest.
type AlarmResponse struct {
	Header
	// Alarms contains the alarms that were listed, raised, or disarmed.
	Alarms []MemberAlarm
}

func (AlarmRequest) isRequest() {}
