package blocks

import (
	"bytes"
	"io"
	"slices"
)

// Mark notes that a record begins with the next value, so that reading can resume there.
func (w *Writer) Mark() {
	if !w.isMarked {
		w.isMarked = true
		w.marks = append(w.marks, w.size, uint64(w.crc), uint64(len(w.block)-headerSize))
	}
}

// Index returns what ReadIntact needs to know about a closed stream. That is its size, and then three numbers for each
// block in which a record begins: the offset of the block, the checksum before it, and the offset of its first record.
func (w *Writer) Index() []uint64 { return append([]uint64{w.size}, w.marks...) }

// ReadIntact continues where r has failed. It calls read with a Reader at the first record after each run of damaged
// blocks, and read must go on until that Reader fails or ends. file must end with r's stream, and index may be nil.
func (r *Reader) ReadIntact(file []byte, index []uint64, read func(*Reader)) {
	if len(index)%3 != 1 || index[0] > uint64(len(file)) {
		return
	}

	stream := bytes.NewReader(file[uint64(len(file))-index[0]:])
	for mark := range slices.Chunk(index[1:], 3) {
		offset, crc, skipped := int64(mark[0]), uint32(mark[1]), mark[2]
		blocksBefore := offset / (headerSize + BlockSize) // all are full, and the stream's header is shorter than one
		if blocksBefore < r.blockNumber {                 // r has got at least as far as this block
			continue
		}

		r = &Reader{in: io.NewSectionReader(stream, offset, stream.Size()), crc: crc, blockNumber: blocksBefore}
		if r.nextBlock() && skipped < uint64(len(r.block)) {
			r.block = r.block[skipped:]
			read(r)
		}
	}
}
