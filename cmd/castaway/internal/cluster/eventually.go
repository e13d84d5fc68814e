package cluster

import (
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
		Short: "In a test under castaway cluster: end the faults, and wait until a check passes",
		Long: `End the random faults of the cluster that runs this test, except for one that
never heals. Then run CHECK until it succeeds, each time for at most ten seconds.
If it does not in time, print its last output, and exit with status 1.`,
		Example: "  castaway eventually -- curl -f http://127.0.0.1:8008/primary",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, check []string) error {
			if err := endTransientFaults(cmd.Context()); err != nil {
				return err
			}
			return cli.Failure(repeatCheck(cmd.Context(), check, limit))
		},
		DisableFlagsInUseLine: true,
	}
	cmd.Flags().DurationVar(&limit, "within", time.Minute, "give up after this `time`")
	return cmd
}

// endTransientFaults sends that command to the control API that the environment names.
func endTransientFaults(ctx context.Context) error {
	url := os.Getenv("CASTAWAY_URL") + "/command"
	command := strings.NewReader("end-transient-faults")
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, command)
	if err != nil {
		return fmt.Errorf("CASTAWAY_URL: %w", err)
	}
	request.Header.Set("Authorization", "Bearer "+os.Getenv("CASTAWAY_TOKEN"))

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fmt.Errorf("CASTAWAY_URL leads to no cluster; run this under castaway cluster -- COMMAND: %w", err)
	}
	_ = response.Body.Close() // the status says enough
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s has responded with %s; check CASTAWAY_TOKEN", url, response.Status)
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
		case errors.Is(err, context.DeadlineExceeded):
			failure = "a timeout"
		case err != nil || failure == "":
			return err
		}
		if time.Since(began) >= limit {
			return fmt.Errorf("%v after the end of the transient faults, %s still ends with %s:\n%s",
				limit, syntax.ShellJoin(check), failure, lastLines(string(output.Bytes()), maxPrintedLines))
		}
	}
}
