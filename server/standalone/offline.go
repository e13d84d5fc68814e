package standalone

import (
	"cmp"
	"errors"
	"math/rand/v2"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// Verify implements server.Verify.
func Verify(path string) (core.Report, error) {
	dir, err := files.OpenOffline(path, osdisk.Disk{}, nil)
	if err != nil {
		return core.Report{}, err
	}

	report, err := core.Verify(dir)
	return report, cmp.Or(err, dir.Close())
}

// Restore implements server.Restore.
func Restore(path string, state *machine.Machine, bump kv.Revision) error {
	dir, err := files.OpenOffline(path, osdisk.Disk{}, nil)
	if err != nil {
		return err
	}
	return cmp.Or(core.Restore(dir, state, bump, rand.Uint64), dir.Close())
}

// PlanRepair implements server.PlanRepair.
func PlanRepair(path string) (*core.RepairPlan, error) {
	dir, err := files.OpenOffline(path, osdisk.Disk{}, nil)
	if err != nil {
		return nil, err
	}

	plan, err := core.PlanRepair(dir, rand.Uint64)
	if plan == nil {
		return nil, errors.Join(err, dir.Close())
	}
	return plan, nil
}
