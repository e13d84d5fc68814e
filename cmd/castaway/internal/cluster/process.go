package cluster

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/tail"
)

// gracePeriod is how long processes get to exit after SIGINT, and again after SIGTERM.
const gracePeriod = 5 * time.Second

// runProcess runs a command in a new process group, with additional environment variables and without input, until it
// exits or ctx ends. It then ends the whole group. It returns how the command has failed, such as "exit status 1", or
// "". If ctx stopped it, the error is that of ctx.
func runProcess(ctx context.Context, args, env []string, output io.Writer) (failure string, err error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return "", err
	}
	defer reader.Close() //nolint:errcheck // read-only

	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout = writer
	cmd.Stderr = writer
	group, err := startGroup(cmd)
	_ = writer.Close() // the command has its own copy
	if err != nil {
		return "", fmt.Errorf("COMMAND can't be run: %w", err)
	}
	defer group.release()

	exited := inBackground(func() { _ = cmd.Wait() }) // cmd.ProcessState has the result
	drained := inBackground(func() { _, _ = io.Copy(output, reader) })
	select {
	case <-exited:
	case <-ctx.Done():
		// After SIGINT, unlike SIGTERM, test runners tear down their fixtures and print where they were.
		err = ctx.Err()
		group.signal(syscall.SIGINT)
		awaitBriefly(exited)
	}

	// Even after a normal exit, the command may have left children behind.
	group.signal(syscall.SIGTERM)
	awaitBriefly(drained) // the pipe closes when the last process that inherited it exits
	group.signal(syscall.SIGKILL)
	<-exited
	if !awaitBriefly(drained) {
		_ = reader.Close()
		<-drained
		printf(output, "\ncastaway: a process left the command's process group and is still running\n")
	}

	if err != nil || cmd.ProcessState.Success() {
		return "", err
	}
	return cmd.ProcessState.String(), nil
}

// inBackground calls f in a goroutine, and returns a channel that is closed when f has returned.
func inBackground(f func()) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	return done
}

// awaitBriefly reports whether done is closed within gracePeriod.
func awaitBriefly(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	case <-time.After(gracePeriod):
		return false
	}
}

// maxOutputBytes limits how much of a command's output is kept.
const maxOutputBytes = 1 << 20

// formatOutput returns the end of a command's output, and says how much is missing.
func formatOutput(output *tail.Buffer) string {
	if n := output.Omitted(); n > 0 {
		return fmt.Sprintf("… %d bytes are omitted\n%s", n, output.Bytes())
	}
	return string(output.Bytes())
}

// lastLines returns the last n lines of text, but at most 200 bytes per line on average.
func lastLines(text string, n int) string {
	text = strings.TrimRight(text, "\n")
	lines := strings.Split(text[max(0, len(text)-200*n):], "\n")
	end := strings.Join(lists.Last(lines, n), "\n")
	if len(end) < len(text) {
		return "…\n" + strings.ToValidUTF8(end, "\uFFFD")
	}
	return text
}
