package mix

// Source returns a random number in [0, n), from a seed, a property test or a fuzzer's input. label names what is being
// chosen, such as "clients". Callers should map 0 to the simplest option, because fuzzers minimize their input.
type Source func(label string, n int) int

// NewSource returns a source that depends only on the seed.
func NewSource(seed uint64) Source {
	state := Hash(seed)
	return func(_ string, n int) int { return state.IntN(n) }
}

// CoinFlip returns true with probability 1/2.
func (rng Source) CoinFlip(label string) bool { return rng(label, 2) == 1 }

// OneInThree returns true with probability 1/3.
func (rng Source) OneInThree(label string) bool { return rng(label, 3) == 2 }

// Pick returns one of the options. Repeat an option to give it more weight.
func (rng Source) Pick[T any](label string, options ...T) T { return options[rng(label, len(options))] }
