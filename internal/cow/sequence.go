package cow

// Sequence is a list with cheap clones whose older values can be moved to a Store. They stay readable and writable
// there, but more slowly. Create one with NewPaged or NewPacked.
//
// Like Map, it is an interface to shorten builds.
type Sequence[T any] interface {
	// Len returns the number of values.
	Len() int
	// At returns value i, 0 ≤ i < Len.
	At(i int) T
	// Append adds a value at the end.
	Append(x T)
	// Set replaces value i, 0 ≤ i < Len.
	Set(i int, x T)
	// Truncate keeps the first n values.
	Truncate(n int)
	// PageOut moves old values to store, in batches, but never the last keep values. Every call must pass the same
	// store.
	PageOut(store Store, keep int)
	// Clone returns an independent copy, which shares the Store.
	Clone() Sequence[T]
}

// NewPaged returns an empty sequence that is as fast as a List, because it packs nothing until PageOut is called. If
// that never happens, codec may be nil.
func NewPaged[T any](codec Codec[T]) Sequence[T] { return &paged[T]{codec: codec} }

// NewPacked returns an empty sequence that packs all but its newest values, to save memory.
func NewPacked[T any](codec Codec[T]) Sequence[T] { return &packed[T]{codec: codec} }

// Codec converts the values of a Sequence to a Block and back. Pack must not retain its argument.
type Codec[T any] interface {
	Pack(values []T) Block
	Unpack(b Block) []T
}

// Block is the packed form of consecutive values of a Sequence. Bytes is their encoding, and Rest holds any parts
// that the Codec can't encode as bytes.
type Block struct {
	Bytes string
	Rest  []any
}

// Store keeps blocks outside the heap, for example in a file. It lets a pure package bound its memory without doing
// I/O itself.
type Store interface {
	// Put stores the fields of a Block, and returns its address.
	Put(bytes string, rest []any) (address int64)
	// Get returns the block at an address that Put has returned.
	Get(address int64) (bytes string, rest []any)
}
