package main

import (
	"bytes"
	"encoding/binary"
	"errors"
)

// Field offsets and sizes in runtime.moduledata and runtime._func, and FUNCDATA and PCDATA indexes from internal/abi.
// TestLayout checks them against Go's source.
const (
	moduleNames         = 8
	moduleGoFunc        = 344 // epclntab follows it
	nfuncdataOffset     = 43
	funcDataInlTree     = 3
	funcDataArgInfo     = 5
	funcDataArgLiveInfo = 6
	inlinedCallSize     = 16
	inlTreeIndex        = 2 // abi.PCDATA_InlTreeIndex
	traceArgsEndSeq     = 0xff
	noData              = 0xffffffff
)

// funcData returns the part of m that holds the Go runtime's FUNCDATA, located through runtime.moduledata. table is
// the address of the pclntab.
func (m memory) funcData(table int) ([]byte, error) {
	// moduledata begins with a pointer to the pclntab. Try each occurrence until the other fields are plausible.
	pointer := binary.LittleEndian.AppendUint64(nil, uint64(table))
	for at := 0; ; at++ {
		i := bytes.Index(m[at:], pointer)
		if i < 0 || at+i+moduleGoFunc+16 > len(m) {
			return nil, errors.New("this version of Go has an unknown runtime.moduledata layout")
		}
		at += i

		word := func(offset int) int { return int(binary.LittleEndian.Uint64(m[at+offset:])) }
		names := word(moduleNames)
		gofunc := word(moduleGoFunc)
		end := word(moduleGoFunc + 8)
		if names == table+headerSize && table < gofunc && gofunc < end && end <= len(m) {
			return m[gofunc:end], nil
		}
	}
}

// stripFuncData removes f's references to FUNCDATA that only stack traces need. f is a runtime._func with npcdata
// PCDATA tables. clearData later zeroes the unreferenced bytes.
func (t *funcTable) stripFuncData(f []byte, npcdata int) error {
	n := int(f[nfuncdataOffset])
	if funcSize+4*(npcdata+n) > len(f) {
		return errTruncated
	}

	for k := range n {
		// The _func is followed by 4-byte offsets: first those of PCDATA, then those of FUNCDATA.
		offset := f[funcSize+4*(npcdata+k):][:4]
		at := binary.LittleEndian.Uint32(offset)
		if at == noData {
			continue
		}
		if int(at) >= len(t.data) {
			return errors.New("this version of Go has an unknown runtime.moduledata layout: funcdata is out of range")
		}

		switch k {
		case funcDataInlTree:
			// The inline tree's length is not stored, so derive it from the highest index that is used.
			_, lastCall, err := t.readPCValues(uint32At(f, funcSize+4*inlTreeIndex))
			if err != nil {
				return err
			}
			t.dropped[at] = max(t.dropped[at], inlinedCallSize*(lastCall+1))
		case funcDataArgInfo:
			t.dropped[at] = max(t.dropped[at], bytes.IndexByte(t.data[at:], traceArgsEndSeq)+1)
		// This one is unlinked, but its bytes are not zeroed.
		case funcDataArgLiveInfo:
		default:
			t.needed[at] = true
			continue
		}
		binary.LittleEndian.PutUint32(offset, noData)
	}
	return nil
}

// clearData zeroes the FUNCDATA that stripFuncData has unlinked, except for data that another function still needs.
func (t *funcTable) clearData() {
	for at, size := range t.dropped {
		if !t.needed[at] && int(at)+size <= len(t.data) {
			clear(t.data[at:][:size])
		}
	}
}
