package osdisk

import (
	tidwall "github.com/tidwall/wal"

	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// volume is a log of tidwall/wal, whose index is the number of the record.
type volume struct {
	*tidwall.Log
	// batch is reused for every write, to avoid allocations.
	batch tidwall.Batch
}

func (Disk) OpenVolume(path string) (files.Volume, error) {
	log, err := tidwall.Open(path, &tidwall.Options{
		NoSync: true, AllowEmpty: true, SegmentSize: files.SegmentSize, SegmentCacheSize: 1, NoCopy: true,
		DirPerms: files.DirMode, FilePerms: files.FileMode,
	})
	if err != nil {
		return nil, err
	}
	return &volume{Log: log}, nil
}

func (v *volume) Append(records []wal.Encoded) error {
	size := 0
	for i := range records {
		v.batch.Write(records[i].Number, records[i].Data)
		size += len(records[i].Data)
	}

	err := v.WriteBatch(&v.batch)
	if size > 3*files.SegmentSize {
		// Both the batch and the library's cache would keep a copy of a large record.
		v.batch = tidwall.Batch{}
		_ = v.ClearCache() // fails only if the write has failed too
	}
	return err
}
