package cow

// Store keeps blocks outside the heap, for example in a file. It lets a pure package bound its memory without doing
// I/O itself.
type Store interface {
	// Put stores b and returns its address.
	Put(b Block) (address int64)
	// Get returns the block at an address that Put has returned.
	Get(address int64) Block
}

// Paged is a List whose older values can be moved to a Store. They stay readable and writable, but more slowly. Unlike
// Packed, it packs nothing until PageOut is called, and so is as fast as a List.
//
// The zero Paged is empty and ready for use.
type Paged[T any, C Codec[T]] struct {
	// old holds the first numOld values. It is nil until the first of them is paged out.
	old    *Packed[T, C]
	numOld int
	recent List[T]
}

// Len returns the number of values.
func (p *Paged[T, C]) Len() int { return p.numOld + p.recent.Len() }

// At returns value i, 0 ≤ i < Len.
func (p *Paged[T, C]) At(i int) T {
	if i < p.numOld {
		return p.old.At(i)
	}
	return p.recent.At(i - p.numOld)
}

// Append adds a value at the end.
func (p *Paged[T, C]) Append(x T) { p.recent.Append(x) }

// Set replaces value i, 0 ≤ i < Len.
func (p *Paged[T, C]) Set(i int, x T) {
	if i < p.numOld {
		p.old.Set(i, x)
		return
	}
	p.recent.Set(i-p.numOld, x)
}

// Truncate keeps the first n values.
func (p *Paged[T, C]) Truncate(n int) {
	p.recent.Truncate(max(0, n-p.numOld))
	if n < p.numOld {
		p.old.truncate(n)
		p.numOld = n
	}
}

// PageOut moves all but the last keep values to store, once there are twice as many. So frequent calls take constant
// time per value. Every call must pass the same store.
func (p *Paged[T, C]) PageOut(store Store, keep int) {
	n := p.recent.Len() - keep
	if n < max(1, keep) {
		return
	}

	if p.old == nil {
		p.old = &Packed[T, C]{}
	}
	var rest List[T]
	for i := range p.recent.Len() {
		if i < n {
			p.old.Append(p.recent.At(i))
		} else {
			rest.Append(p.recent.At(i))
		}
	}

	p.recent = rest
	p.numOld += n
	p.old.PageOut(store, p.numOld)
}

// Clone returns an independent copy of the list. It shares the Store.
func (p *Paged[T, C]) Clone() Paged[T, C] {
	c := Paged[T, C]{numOld: p.numOld, recent: p.recent.Clone()}
	if p.old != nil {
		c.old = new(p.old.Clone())
	}
	return c
}
