//go:build !unix

package main

import (
	"context"
	"os/exec"
	"time"
)

// limitedCommand returns a command with resource limits. On this system, only its time is limited.
func limitedCommand(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.WaitDelay = 5 * time.Second
	return cmd
}

// killProcessGroup kills a command. On this system, its children survive.
func killProcessGroup(cmd *exec.Cmd) error { return cmd.Process.Kill() }
