package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/internal/tail"
)

// NewEventuallyCommand returns castaway eventually.
func NewEventuallyCommand() *cobra.Command {
	var limit time.Duration
	cmd := &cobra.Command{
		Use:   "eventually [--within TIME] -- CHECK...",
		Short: "Check that a program under castaway cluster recovers from faults",
		Long: `Check that your program recovers once the faults are over. Call this command
from a test script running under castaway cluster.

It ends the random faults, except for a permanent one (such as a member that
stays isolated), and retries the command CHECK until it succeeds. Each attempt
can take up to ten seconds, and the check fails when --within runs out. The
random faults then start again for your later tests, so CHECK should wait for
everything that needs a healthy cluster.`,
		Example: `  # Wait until your service reports that it is healthy again.
  castaway eventually --within 30s -- curl -f http://127.0.0.1:8008/health`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, check []string) error {
			ctx := cmd.Context()
			cli.SetGracefulShutdown(true) // the faults must also start again if a test framework ends this command
			if err := sendCommand(ctx, "suspend-faults"); err != nil {
				return err
			}

			err := cmp.Or(repeatCheck(ctx, check, limit), context.Cause(ctx))
			return cli.Failure(errors.Join(err, sendCommand(ctx, "resume-faults")))
		},
		DisableFlagsInUseLine: true,
	}
	cmd.Flags().DurationVar(&limit, "within", time.Minute, "give up after this `time`")
	return cmd
}

// sendCommand sends a command to the control API that the environment names, even after a signal.
func sendCommand(ctx context.Context, command string) error {
	url := os.Getenv("CASTAWAY_URL") + "/command"
	body := strings.NewReader(command)
	request, err := http.NewRequestWithContext(context.WithoutCancel(ctx), http.MethodPost, url, body)
	if err != nil {
		return fmt.Errorf("CASTAWAY_URL: %w", err)
	}
	request.Header.Set("Authorization", "Bearer "+os.Getenv("CASTAWAY_TOKEN"))

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fmt.Errorf("there is no cluster at CASTAWAY_URL; run this under castaway cluster -- COMMAND: %w", err)
	}
	_ = response.Body.Close() // the status says enough
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s responded with %s; check CASTAWAY_TOKEN", url, response.Status)
	}
	return nil
}

// repeatCheck runs a command until it succeeds, or else returns an error after limit.
func repeatCheck(ctx context.Context, check []string, limit time.Duration) error {
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		var output tail.Buffer
		attempt, cancel := context.WithTimeout(ctx, 10*time.Second)
		failure, err := runProcess(attempt, check, nil, &output)
		cancel()

		switch {
		case ctx.Err() != nil:
			return nil // the caller reports the signal
		case errors.Is(err, context.DeadlineExceeded):
			failure = "a timeout"
		case err != nil || failure == "":
			return err
		}
		if time.Since(began) >= limit {
			cli.MarkFailed(ctx)
			return fmt.Errorf("%v after the transient faults ended, %s still fails with %s:\n%s",
				limit, syntax.ShellJoin(check), failure, lastLines(string(output.Bytes()), maxPrintedLines))
		}
	}
}
