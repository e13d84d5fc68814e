package audit

var (
	Replay       = replay
	CheckSilence = checkSilence
)
