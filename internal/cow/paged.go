package cow

// paged implements Sequence as a List of the recent values, and a packed sequence of those before them.
type paged[T any] struct {
	codec Codec[T]
	// old holds the first numOld values. It is nil until the first of them is paged out.
	old    Sequence[T]
	numOld int
	recent List[T]
}

func (p *paged[T]) Len() int { return p.numOld + p.recent.Len() }

func (p *paged[T]) At(i int) T {
	if i < p.numOld {
		return p.old.At(i)
	}
	return p.recent.At(i - p.numOld)
}

func (p *paged[T]) Append(x T) { p.recent.Append(x) }

func (p *paged[T]) Set(i int, x T) {
	if i < p.numOld {
		p.old.Set(i, x)
		return
	}
	p.recent.Set(i-p.numOld, x)
}

func (p *paged[T]) Truncate(n int) {
	p.recent.Truncate(max(0, n-p.numOld))
	if n < p.numOld {
		p.old.Truncate(n)
		p.numOld = n
	}
}

// PageOut moves all but the last keep values to store, once there are twice as many. So frequent calls take constant
// time per value.
func (p *paged[T]) PageOut(store Store, keep int) {
	n := p.recent.Len() - keep
	if n < max(1, keep) {
		return
	}

	if p.old == nil {
		p.old = NewPacked(p.codec)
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
	p.old.PageOut(store, 0)
}

func (p *paged[T]) Clone() Sequence[T] {
	c := &paged[T]{codec: p.codec, numOld: p.numOld, recent: p.recent.Clone()}
	if p.old != nil {
		c.old = p.old.Clone()
	}
	return c
}
