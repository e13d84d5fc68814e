package record

// Store keeps blocks of old records outside the heap, for example in a file. A block consists of bytes, and of the
// values that have no encoding, such as errors.
type Store interface {
	// Put stores a block and returns its address.
	Put(bytes string, rest []any) (address int64)
	// Get returns the block at an address that Put has returned.
	Get(address int64) (bytes string, rest []any)
}

// recentRecords is how many records of a list stay in memory, because a checker that follows the run reads them next.
const recentRecords = 64

// PageOut moves old records to store, so that the memory use of a long run levels off. The moved records stay readable.
// With more clients, more records stay in memory, because each client may have an operation or a watch in progress.
func (l *Log) PageOut(store Store, clients int) {
	// Each change of a paged operation stores its whole block again. So wait for those in flight, unless they hang.
	// An operation counts as hung once this many later ones have begun.
	hangsAfter := 1024 + 4*clients
	l.firstInFlight = max(l.firstInFlight, l.ops.Len()-hangsAfter)
	for l.firstInFlight < l.ops.Len() && l.ops.At(l.firstInFlight).Ended {
		l.firstInFlight++
	}

	l.ops.PageOut(store, l.ops.Len()-l.firstInFlight)
	l.applied.PageOut(store, 0)
	l.clients.PageOut(store, 0)
	l.effects.PageOut(store, recentRecords)
	l.ends.PageOut(store, recentRecords)
	l.expiries.PageOut(store, recentRecords)
	l.streams.PageOut(store, recentRecords+4*clients)
	l.deliveries.PageOut(store, recentRecords)
}
