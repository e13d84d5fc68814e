package raftsim

// attempt identifies one attempt of an operation: the lower half is the operation's number, the
// upper half the number of previous attempts. Its ticket is one higher, because 0 means no
// ticket.
type attempt uint64

func newAttempt(op, retries int) attempt { return attempt(uint64(retries)<<32 | uint64(op)) }

func (a attempt) op() int        { return int(uint32(a)) }
func (a attempt) retries() int   { return int(a >> 32) }
func (a attempt) ticket() uint64 { return uint64(a) + 1 }

// opOfTicket returns the index of the operation that a ticket belongs to, or −1 if it is not a client's ticket.
func opOfTicket(ticket uint64) int {
	if ticket == 0 || ticket >= operatorTicket {
		return -1
	}
	return attempt(ticket - 1).op()
}
