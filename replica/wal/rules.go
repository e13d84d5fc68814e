package wal

// Rules are the safety decisions of recovery. A simulation can replace a rule to show why it is
// needed.
type Rules struct {
	// ProvesLoss: if record bad was known to be synced when a later record was written, but
	// can't be read now, the disk has lost it.
	ProvesLoss func(synced, bad uint64) bool
	// MayTruncateTail: a crash may damage records at the end that were not synced. Nothing depends
	// on them, so the member starts without them.
	MayTruncateTail func() bool
}

// StandardRules returns the correct rules.
func StandardRules() Rules {
	return Rules{
		ProvesLoss:      func(synced, bad uint64) bool { return synced >= bad },
		MayTruncateTail: func() bool { return true },
	}
}
