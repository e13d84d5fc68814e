package cli

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestStatuses(t *testing.T) {
	for _, test := range []struct {
		err                    error
		want, wantAfterFailure int
	}{
		{nil, 0, 1},
		{ErrCheckFailed, 1, 1},
		{errors.New("message"), 2, 1},
		{ErrUndecided, 3, 1},
		{ExitStatus(StatusBug), 4, 4},
		{Failure(errors.New("message")), 5, 1},
		{ExitStatus(130), 130, 1},
	} {
		for hasFailed, want := range map[bool]int{false: test.want, true: test.wantAfterFailure} {
			root := &cobra.Command{RunE: func(cmd *cobra.Command, _ []string) error {
				if hasFailed {
					MarkFailed(cmd.Context())
				}
				return test.err
			}}
			var stderr strings.Builder
			status := Execute(t.Context(), root, []string{}, nil, io.Discard, &stderr)
			hasMessage := test.want == StatusBadInput || test.want == StatusEnvironment
			if status != want || (stderr.String() == "message\n") != hasMessage {
				t.Errorf("%v, failed = %v: status %d and %q, want %d", test.err, hasFailed, status, &stderr, want)
			}
		}
	}
}
