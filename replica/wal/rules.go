package wal

// Rules are the safety decisions of recovery. A simulation can replace a rule to show why it is needed.
type Rules struct {
	// ProvesLoss reports whether the unreadable record with number missing had been synced, given the highest synced
	// record number that a later record's header reports.
	ProvesLoss func(synced, missing uint64) bool
	// MayTruncateTail reports whether recovery drops a torn tail, which was never synced or acknowledged. False
	// injects a bug: the member can't restart after a torn write.
	MayTruncateTail func() bool
}

// StandardRules returns the correct rules.
func StandardRules() Rules {
	return Rules{
		ProvesLoss:      func(synced, missing uint64) bool { return synced >= missing },
		MayTruncateTail: func() bool { return true },
	}
}
