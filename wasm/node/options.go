package main

import (
	"math/rand/v2"
	"time"

	"github.com/castaway-kv/castaway/kv/codec"
	"github.com/castaway-kv/castaway/server/core"
)

// decodeOptions returns the configuration for the options that encodeOptions in wasm/npm/src/encode.ts has encoded.
// The host has checked them and filled in the defaults.
func decodeOptions(encoded []byte) core.Config {
	config := core.Config{
		Ballast:        true,
		KeepDeadlines:  true,      // a page may never be open for as long as a lease lasts
		RequestTimeout: time.Hour, // a blocked event loop looks like a stalled disk, and callers can abort
		InOrder:        true,
		InWasm:         true,
		Now:            time.Now,
		Random:         rand.Uint64,
	}

	c := codec.NewDecoder(string(encoded))
	c.Text(&config.Dir)
	c.Flag(&config.NoSync)
	c.Flag(&config.AllowUnlocked)
	c.Int(&config.Limits.Quota)
	c.Int(&config.Compaction.Revisions)
	c.Flag(&config.Compaction.KeepAll)
	c.Flag(&config.Compaction.Recent)
	freesLocks := false
	c.Flag(&freesLocks)
	if freesLocks {
		config.AbandonedLeases = lockLeases
	}
	if err := c.End(); err != nil {
		panic("node: the module is from another release than its JavaScript: " + err.Error())
	}
	return config
}
