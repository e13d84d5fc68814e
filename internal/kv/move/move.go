// Package move names what can happen between a linearizable store and its clients. The exercises and etcdtest.Explore
// both search the sequences of such moves, and package figure draws them.
package move

// Kind says what happens to a client.
type Kind uint8

// The kinds of moves. With the three that lose or delay a request, the client times out, and can't tell them apart.
// Those after Expire need a clock or a watch, which the exercises don't have.
const (
	// Serve: the store executes the client's next request, and the client gets the response.
	Serve Kind = iota
	// LoseResponse: the store executes the request, but the response is lost.
	LoseResponse
	// LoseRequest: the request never reaches the store.
	LoseRequest
	// Delay: the request stays in the network, until a move of the kind Arrive.
	Delay
	// Arrive: the store executes a delayed request. Nobody waits for the response.
	Arrive
	// Expire: the client's lease expires. The client does not notice.
	Expire
	// Compact: the store discards the revisions that the client is about to need.
	Compact
	// Stall: time passes before a request is served, or a watch event delivered. The client does not time out.
	Stall
	// StallResponse: the store executes the request, and time passes before the client gets the response.
	StallResponse
	// Wait: time passes, because no client has anything to send.
	Wait
)

// TimesOut reports whether the client gets no response.
func (k Kind) TimesOut() bool { return k == LoseResponse || k == LoseRequest || k == Delay }

// String names k with a noun, such as "lost response".
func (k Kind) String() string {
	return [...]string{
		"other order", "lost response", "lost request", "delayed request", "late arrival", "expired lease",
		"compaction", "stall", "slow response", "wait",
	}[k]
}
