package wal

// Rules holds the checks by which recovery handles torn writes and data loss, as replaceable functions. Production
// uses StandardRules. A simulation replaces a function to inject a bug.
type Rules struct {
	// ProvesLoss reports whether an unreadable WAL record had been synced, and so is lost rather than torn. Its
	// arguments are the last synced record number according to a later header, and the unreadable record's number.
	ProvesLoss func(synced, missing uint64) bool
	// MayTruncateTail reports whether recovery drops a torn tail, which was never synced or acknowledged. False
	// injects a bug: the member can't restart after a torn write.
	MayTruncateTail func() bool
}

// StandardRules returns the correct checks for WAL recovery, without injected bugs.
func StandardRules() Rules {
	return Rules{
		ProvesLoss:      func(synced, missing uint64) bool { return synced >= missing },
		MayTruncateTail: func() bool { return true },
	}
}
