package serve

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/server"
)

// repairOptions are the flags of castaway repair.
type repairOptions struct{ yes, dropAuth bool }

// newRepairCommand returns castaway repair, which rolls a damaged data directory back to its last intact state.
func newRepairCommand() *cobra.Command {
	var o repairOptions
	cmd := &cobra.Command{
		Use:   "repair DIR",
		Short: "Repair the data directory of a stopped server",
		Long: `Repair a data directory that castaway serve refuses because it is damaged. The
repair rolls the directory back to its last intact state, so later writes are
lost. The store then continues at a much higher revision, so clients can't
mistake a new write for a lost one. The command first shows what would be lost
and asks for confirmation. It keeps the damaged files in DIR/damaged-N.

Run it as the user that runs the server. It is atomic, so if it fails or is
interrupted, run it again.`,
		Example: `  castaway repair default.castaway`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.repair(args[0], cmd.InOrStdin(), cmd.OutOrStdout()); err != nil {
				return directoryError("repair", err)
			}
			return nil
		},
	}

	cmd.Flags().BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	cmd.Flags().BoolVar(&o.dropAuth, "drop-auth", false, "repair even if that turns authentication off")
	return cmd
}

// repair rolls the damaged data directory dir back to its last intact state. Unless o.yes is set, it first reads a
// confirmation from stdin.
func (o *repairOptions) repair(dir string, stdin io.Reader, stdout io.Writer) (err error) {
	r, err := server.PlanRepair(dir)
	if err != nil {
		return err
	}
	if r == nil {
		_, err := io.WriteString(stdout, escape.Terminal(formatIntact(dir)))
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if r.SavesNothing {
		return fmt.Errorf("%s is damaged: %s. No key can be saved, so nothing was changed: make a new directory "+
			"from a backup with castaway restore, or move this one's files away to start with an empty store",
			dir, r.Damage.Detail)
	}

	if _, err := io.WriteString(stdout, escape.Terminal(formatPlan(dir, r))); err != nil {
		return err
	}

	r.DropAuth = o.dropAuth
	if r.LosesAuth && !r.DropAuth {
		return fmt.Errorf("%w, so nothing was changed: restore a backup, or add --drop-auth, then "+
			"recreate the users and enable authentication before anybody else can connect", server.ErrLosesAuth)
	}

	if !o.yes {
		if _, err := fmt.Fprintln(stdout, `To repair it, type "yes":`); err != nil {
			return err
		}
		if response, _ := bufio.NewReader(stdin).ReadSlice('\n'); strings.TrimSpace(string(response)) != "yes" {
			return errors.New("the repair was not confirmed, so nothing was changed")
		}
	}

	if err := r.Apply(); err != nil {
		return err
	}
	_, err = fmt.Fprintf(stdout, "%s%s is repaired\n", formatOwner(dir), escape.Line(dir))
	return err
}

// formatIntact returns the lines for a directory without damage. An interrupted repair may have rolled it back.
func formatIntact(dir string) string {
	text := dir + " is intact: there is nothing to repair\n"
	kept, _ := fs.Glob(os.DirFS(dir), "damaged-*") // the pattern is valid
	for _, name := range kept {
		text += fmt.Sprintf("The files from before an earlier repair are in %s.\n", filepath.Join(dir, name))
	}
	return text
}

// formatPlan returns the lines that say what a repair of dir will do.
func formatPlan(dir string, r *server.RepairPlan) string {
	lost := "All later writes are lost, and the remaining files don't show how many there were."
	// Last is 0 if no lost entry is known.
	if r.Last > 0 {
		lost = fmt.Sprintf("Later writes are lost: log entries %d to %d, and any that followed them.",
			r.First, r.Last)
	}
	lost += fmt.Sprintf("\nTo avoid reusing their revisions, the store will discard its history and continue at "+
		"revision %d.", r.NewRevision)
	if r.NewRevision == r.Revision {
		lost = "No write is lost."
	}
	if r.CorrectsByte {
		lost = "The damaged byte of the snapshot will be corrected. " + lost
	}

	access := ""
	if r.AuthEnabled {
		access = "Authentication will be on, with the users, passwords, and permissions from that time.\n"
	} else if r.LosesAuth {
		access = "Authentication will be off: every client may read and write everything.\n"
	}

	text := fmt.Sprintf("%s is damaged: %s.\nIt can go back to revision %d, with %s. %s\n%s"+
		"The current files will be kept in %s.\n",
		dir, r.Damage.Detail, r.Revision, english.Count(int(r.Keys), "key"), lost, access, r.KeptIn)
	for _, link := range r.Links {
		text += fmt.Sprintf("That includes the symbolic link %s: the new files will be in %s itself.\n", link, dir)
	}
	return text
}

// newVerifyCommand returns castaway verify, which checks the data directory of a stopped server.
func newVerifyCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "verify DIR",
		Short: "Check the data directory of a stopped server",
		Long: `Check whether a castaway serve data directory is intact, for example after a
disk error. Stop the server first. This command prints a summary of the contents
or the location of the damage, without changing anything. To fix damage, see
castaway repair.`,
		Example: `  castaway verify default.castaway`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return verify(terminal.New(cmd.OutOrStdout()), args[0])
		},
	}
}

// directoryError names the command in err. If there is no data directory, its argument is wrong.
func directoryError(command string, err error) error {
	if err = fmt.Errorf("castaway %s: %w", command, err); errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return cli.Failure(err)
}

// verify checks the data directory dir, and prints the result.
func verify(out *terminal.Printer, dir string) error {
	r, err := server.Verify(dir)
	if damage, ok := errors.AsType[*server.DamagedError](err); ok {
		return out.Conclude(cli.ErrCheckFailed, fmt.Sprintf("%s is damaged: %s", dir, damage.Detail),
			terminal.Castaway("To see what a repair would save", "repair", dir))
	}
	if err != nil {
		return directoryError("verify", err)
	}

	out.Check(linearize.Holds, fmt.Sprintf("the log: %d %s, up to index %d, in %d bytes",
		r.Entries, english.Plural(r.Entries, "entry", "entries"), r.Last.Index, r.Bytes))
	if r.Torn > 0 {
		out.Check(linearize.NotChecked, fmt.Sprintf(
			"the last %d bytes are from a write that was interrupted by a crash and never acknowledged", r.Torn))
	}
	return out.Conclude(nil,
		fmt.Sprintf("%s is intact: %s at revision %d", dir, english.Count(int(r.Keys), "key"), r.Revision))
}
