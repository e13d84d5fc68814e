// Command small is castaway with only the commands that TestInjectedCheckerBugs needs. It builds much faster.
package main

import (
	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/fuzz"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/run"
)

func main() {
	root := &cobra.Command{Use: "castaway"}
	root.AddCommand(append(run.Commands(), fuzz.Commands()...)...)
	cli.Main(root)
}
