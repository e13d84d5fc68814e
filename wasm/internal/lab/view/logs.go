package view

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// maxTableColumns is the number of indexes that the table of logs has at most. More would not fit on a screen.
const maxTableColumns = 30

// logTableOf returns a table with a row for each member, which has the term of each of its entries. The columns are the
// last maxTableColumns indexes of the longest log.
func logTableOf(w *raftsim.World, members []display.Member) protocol.LogTable {
	first := uint64(1)
	for _, m := range members {
		if m.Last >= first+maxTableColumns {
			first = m.Last - maxTableColumns + 1
		}
	}

	table := protocol.LogTable{FirstIndex: first}
	for _, m := range members {
		var terms []uint64
		for index := first; index <= m.Last; index++ {
			entry, _ := w.Inspector().Entry(raft.ID(m.ID), raft.Index(index)) // a compacted one has the term 0
			terms = append(terms, uint64(entry.Term))
		}
		table.Terms = append(table.Terms, terms)
	}
	return table
}
