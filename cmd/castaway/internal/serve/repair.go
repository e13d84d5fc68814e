package serve

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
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
type repairOptions struct{ yes, dropAuth, salvage, rollBack bool }

// newRepairCommand returns castaway repair, which makes a damaged data directory usable again.
func newRepairCommand() *cobra.Command {
	var o repairOptions
	cmd := &cobra.Command{
		Use:   "repair DIR",
		Short: "Repair the data directory of a stopped server",
		Long: `Repair a data directory that castaway serve refuses because it is damaged.
A rollback returns to the last intact state, so later writes are lost. A salvage
also keeps what is intact beyond the damage, which can give a state that never
existed. The command shows what each would keep and asks you to choose.

The store then continues at a much higher revision, so clients can't mistake a
new write for a lost one. The damaged files are kept in DIR/damaged-N.

Run it as the user that runs the server. It is atomic, so if it fails or is
interrupted, run it again.`,
		Example: `  castaway repair default.castaway
  castaway repair default.castaway --salvage --yes`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.repair(args[0], cmd.InOrStdin(), cmd.OutOrStdout()); err != nil {
				return directoryError("repair", err)
			}
			return nil
		},
	}

	cmd.Flags().BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	cmd.Flags().BoolVar(&o.salvage, "salvage", false, "keep what is intact beyond the damage")
	cmd.Flags().BoolVar(&o.rollBack, "roll-back", false, "return to the last intact state")
	cmd.Flags().BoolVar(&o.dropAuth, "drop-auth", false, "repair even if that turns authentication off")
	cmd.MarkFlagsMutuallyExclusive("salvage", "roll-back")
	return cmd
}

// repair repairs the damaged data directory dir. Unless o.yes is set, it first reads a confirmation from stdin.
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
	if r.SavesNothing && r.Salvage == nil {
		return fmt.Errorf("%s is damaged: %s. No key can be saved, so nothing was changed: make a new directory "+
			"from a backup with castaway restore, or move this one's files away to start with an empty store",
			dir, r.Damage.Detail)
	}

	if _, err := io.WriteString(stdout, escape.Terminal(formatPlan(dir, r))); err != nil {
		return err
	}
	if r.SavesNothing && o.rollBack {
		return errors.New("a rollback would leave an empty store, so nothing was changed: use --salvage or a backup")
	}
	if err := o.confirm(r, stdin, stdout); err != nil {
		return err
	}

	r.UseSalvage, r.DropAuth = o.salvage, o.dropAuth
	if err := r.Apply(); errors.Is(err, server.ErrLosesAuth) {
		return fmt.Errorf("%w, so nothing was changed: restore a backup, or add --drop-auth, then "+
			"recreate the users and enable authentication before anybody else can connect", err)
	} else if err != nil {
		return err
	}
	_, err = fmt.Fprintf(stdout, "%s%s is repaired\n", formatOwner(dir), escape.Line(dir))
	return err
}

// confirm returns an error unless the user agrees to the repair. If it has two outcomes, that settles o.salvage.
func (o *repairOptions) confirm(r *server.RepairPlan, stdin io.Reader, stdout io.Writer) error {
	mustChoose := r.Salvage != nil && !o.salvage && !o.rollBack
	answers := []string{"yes"}
	if mustChoose && r.SavesNothing {
		answers = []string{"salvage"}
	} else if mustChoose {
		answers = []string{"salvage", "roll-back"}
	}

	switch {
	case o.yes && mustChoose:
		return fmt.Errorf("the two outcomes differ, so nothing was changed: add --%s", strings.Join(answers, " or --"))
	case o.yes:
		return nil
	}

	if _, err := fmt.Fprintf(stdout, "To repair it, type \"%s\":\n", strings.Join(answers, `" or "`)); err != nil {
		return err
	}

	line, _ := bufio.NewReader(stdin).ReadSlice('\n')
	answer := strings.TrimSpace(string(line))
	if !slices.Contains(answers, answer) {
		return errors.New("the repair was not confirmed, so nothing was changed")
	}
	o.salvage = o.salvage || answer == "salvage"
	return nil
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
	lost := "Any later writes are lost, and the remaining files don't show how many there were."
	switch {
	case r.NewRevision == r.Revision:
		lost = "No write is lost."
	case r.Last > 0: // it is 0 if no lost entry is known
		lost = fmt.Sprintf("Later writes are lost: log entries %d to %d, and any that followed them.", r.First, r.Last)
	}
	if r.CorrectsByte {
		lost = "The damaged byte of the snapshot will be corrected. " + lost
	}

	text := fmt.Sprintf("%s is damaged: %s.\n%sA rollback returns to revision %d, with %s. %s%s\n",
		dir, r.Damage.Detail, formatSkipped(r), r.Revision, english.Count(int(r.Keys), "key"), lost,
		formatAccess(r.AuthEnabled && r.NewRevision != r.Revision, r.LosesAuth))
	if s := r.Salvage; s != nil {
		text += fmt.Sprintf("A salvage keeps %s, because it adds what is intact beyond the damage. The changes that "+
			"were hit are lost, so keys and users can be missing, outdated, or back from deletion.%s\n",
			english.Count(int(s.Keys), "key"), formatAccess(s.AuthEnabled, s.LosesAuth))
	}
	if r.NewRevision != r.Revision {
		text += fmt.Sprintf("To avoid reusing the revisions of lost writes, the store will discard its history and "+
			"continue at revision %d.\n", r.NewRevision)
	}

	text += fmt.Sprintf("The current files will be kept in %s.\n", r.KeptIn)
	for _, link := range r.Links {
		text += fmt.Sprintf("That includes the symbolic link %s: the new files will be in %s itself.\n", link, dir)
	}
	return text
}

// formatSkipped returns the lines that list the intact writes which no repair can keep.
func formatSkipped(r *server.RepairPlan) string {
	var lines strings.Builder
	for _, span := range r.SkippedKeys {
		fmt.Fprintf(&lines, "  key %s\n", escape.Line(span.String()))
	}
	for _, request := range r.SkippedAuth {
		fmt.Fprintf(&lines, "  %s\n", escape.Line(request.String()))
	}

	if lines.Len() == 0 {
		return ""
	}
	return "The later writes or deletions of these keys and users depend on lost data, so no repair can keep them:\n" +
		lines.String()
}

// formatAccess returns the sentence about authentication after a repair, if that needs one.
func formatAccess(isEnabled, isLost bool) string {
	switch {
	case isEnabled:
		return " Authentication will be on, but lost changes to users, passwords, and permissions are undone."
	case isLost:
		return " Authentication will be off: every client may read and write everything."
	}
	return ""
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
