package audit

var Replay = replay
