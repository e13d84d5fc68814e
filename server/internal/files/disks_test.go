package files_test

import (
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// The tests within package files can't import a package that imports it.
func init() { files.RealDisk = osdisk.Disk{} }
