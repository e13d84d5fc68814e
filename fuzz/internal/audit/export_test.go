package audit

var (
	CheckSilence     = checkSilence
	RequestsToReplay = requestsToReplay
)
