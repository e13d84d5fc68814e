// Package move names what can happen between a linearizable store and its clients. The exercises search the sequences
// of such moves.
//
// This package is not a supported API, and may change in any release.
package move

// Kind says what happens to a client.
type Kind uint8

// The kinds of moves. With the three that lose or delay a request, the client times out, and can't tell them apart.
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
	// Crash: the client stops forever, between two requests.
	Crash
)

// TimesOut reports whether the client gets no response.
func (k Kind) TimesOut() bool { return k == LoseResponse || k == LoseRequest || k == Delay }
