package check

// Followed reports whether the checker could reconstruct the members' votes and logs from the messages of this run.
// Otherwise the checks that need them were off.
func (c *Checker) Followed() (votes, logs bool) {
	return c.votesReadable, c.commandsSeen && !c.logsUnreadable
}
