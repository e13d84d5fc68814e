package audit

var CheckSilence = checkSilence
