//go:build !unix && !wasm

package osdisk

import "io/fs"

func fileID(fs.FileInfo) (unknown [2]uint64) { return unknown }
