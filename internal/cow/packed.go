package cow

// packed implements Sequence. Its older values are stored as bytes, in blocks, to save memory.
// Reading a value unpacks its whole block, so that reading the neighbors is cheap.
//
//	old ─► [block][block][block] …   recent ─► [32 values][up to 32 values]
type packed[T any] struct {
	codec Codec[T]
	// addresses locates the oldest blocks, which PageOut has moved to store. blocks holds those after them.
	addresses List[int64]
	store     Store
	blocks    List[Block]
	// recent holds the newest values unencoded, because they change most often. When both buffers are full, the
	// older one is encoded into a block.
	recent [2]cowBuffer[T]
	// cache holds the two most recently unpacked blocks, newest first, because loops often revisit the previous
	// block.
	cache [2]cachedBlock[T]
}

// cowBuffer contains up to blockSize values. Clones share it until one of them changes it.
type cowBuffer[T any] struct {
	values []T
	shared bool
}

// own copies the buffer if it is shared, so that it can be modified.
func (h *cowBuffer[T]) own() {
	if h.shared || h.values == nil {
		*h = cowBuffer[T]{values: append(make([]T, 0, blockSize), h.values...)}
	}
}

// cachedBlock is an unpacked block. number is its index plus one, so that the zero value matches no block.
type cachedBlock[T any] struct {
	number int
	values []T
}

// blockSize is the number of values in a block.
const blockSize = 32

func (p *packed[T]) Len() int {
	return p.numBlocks()*blockSize + len(p.recent[0].values) + len(p.recent[1].values)
}

// numBlocks returns the number of blocks, in memory and in the store.
func (p *packed[T]) numBlocks() int { return p.addresses.Len() + p.blocks.Len() }

func (p *packed[T]) At(i int) T {
	k := i / blockSize
	if n := p.numBlocks(); k >= n {
		return p.recent[k-n].values[i%blockSize]
	}
	return p.block(k)[i%blockSize]
}

// block returns the unpacked values of block k, from the cache if possible.
func (p *packed[T]) block(k int) []T {
	// Try the other cached block. If that is not block k either, it is the one to replace.
	if p.cache[0].number != k+1 {
		p.cache[0], p.cache[1] = p.cache[1], p.cache[0]
	}
	if p.cache[0].number != k+1 {
		p.cache[0] = cachedBlock[T]{k + 1, p.codec.Unpack(p.load(k))}
	}
	return p.cache[0].values
}

// load returns block k from memory or from the store.
func (p *packed[T]) load(k int) Block {
	if k < p.addresses.Len() {
		bytes, rest := p.store.Get(p.addresses.At(k))
		return Block{bytes, rest}
	}
	return p.blocks.At(k - p.addresses.Len())
}

func (p *packed[T]) Append(x T) {
	if len(p.recent[1].values) == blockSize {
		p.pack()
	}

	h := &p.recent[0]
	if len(h.values) == blockSize {
		h = &p.recent[1]
	}
	h.own()
	h.values = append(h.values, x)
}

// pack encodes the older of the two buffers of recent values as a block, to make room for more values.
func (p *packed[T]) pack() {
	first := p.recent[0]
	p.blocks.Append(p.codec.Pack(first.values))
	p.recent[0] = p.recent[1]
	p.recent[1] = cowBuffer[T]{}
	if !first.shared {
		p.recent[1].values = first.values[:0] // reuse its array
	}
}

func (p *packed[T]) Set(i int, x T) {
	k := i / blockSize
	if n := p.numBlocks(); k >= n {
		h := &p.recent[k-n]
		h.own()
		h.values[i%blockSize] = x
		return
	}

	values := p.block(k)
	values[i%blockSize] = x // this also updates the cache
	b := p.codec.Pack(values)
	if k < p.addresses.Len() {
		p.addresses.Set(k, p.store.Put(b.Bytes, b.Rest))
	} else {
		p.blocks.Set(k-p.addresses.Len(), b)
	}
}

// PageOut moves whole blocks. Only their addresses remain in memory, a quarter of a byte per value.
func (p *packed[T]) PageOut(store Store, keep int) {
	n := min((p.Len()-keep)/blockSize-p.addresses.Len(), p.blocks.Len())
	if n <= 0 {
		return
	}

	var rest List[Block]
	for k := range p.blocks.Len() {
		b := p.blocks.At(k)
		if k < n {
			p.addresses.Append(store.Put(b.Bytes, b.Rest))
		} else {
			rest.Append(b)
		}
	}
	p.store = store
	p.blocks = rest
}

func (p *packed[T]) Truncate(n int) {
	if n >= p.Len() {
		return
	}

	// Keep k whole blocks, and append the remaining values again.
	k := min(n/blockSize, p.numBlocks())
	var tail []T
	for i := k * blockSize; i < n; i++ {
		tail = append(tail, p.At(i))
	}

	p.blocks.Truncate(max(0, k-p.addresses.Len()))
	p.addresses.Truncate(k)
	p.recent = [2]cowBuffer[T]{}
	p.cache = [2]cachedBlock[T]{}
	for _, x := range tail {
		p.Append(x)
	}
}

func (p *packed[T]) Clone() Sequence[T] {
	p.recent[0].shared, p.recent[1].shared = true, true
	c := *p
	c.addresses = p.addresses.Clone()
	c.blocks = p.blocks.Clone()
	c.cache = [2]cachedBlock[T]{}
	return &c
}
