package serve

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/etcddb"
)

// restoreOptions are the flags of castaway restore.
type restoreOptions struct {
	etcddb.Options
	dataDir                string
	bump                   uint64
	safeRestart, exactCopy bool
}

// maxRevisionBump is the largest value of --bump-revision, which keeps revisions far from overflowing int64.
const maxRevisionBump = 1 << 52

// chooseRestore asks for the one fact about a snapshot that the file can't tell.
const chooseRestore = `did clients write anything after this snapshot was saved? Add one of these flags:
  --safe-restart  if they might have: the store skips the lost revisions and discards its history
  --exact-copy    if they didn't, as in a migration: the store keeps its revision and history`

// newRestoreCommand returns castaway restore, which creates a data directory from a snapshot file.
func newRestoreCommand() *cobra.Command {
	var o restoreOptions
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Create a data directory from an etcd or castaway snapshot",
		Long: `Restore a backup, or move data from etcd to Castaway. FILE is a snapshot from
etcdctl snapshot save or from exportSnapshot in JavaScript. This command turns
it into a data directory for castaway serve, keeping the keys, leases, users,
roles, and history setting.

If clients may have written after the snapshot was saved, pass --safe-restart.
The store then continues at a much higher revision and without its history, so
that nobody mistakes a new write for a lost one. If they haven't, --exact-copy
keeps the revision and the history.

The directory must be new or empty. Run the command as the user that runs the
server. It is atomic, so if it fails or is interrupted, run it again.

Guide: docs/serve/serve.md`,
		Example: `  etcdctl snapshot save backup.db
  castaway restore backup.db --data-dir data --safe-restart

  # Stop the old server and start the new one.
  castaway serve --data-dir data`,
		Args: cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.restore(args[0], cmd.OutOrStdout()); err != nil {
				return fmt.Errorf("castaway restore: %w", err)
			}
			return nil
		},
	}

	f := cmd.Flags()
	f.StringVar(&o.dataDir, "data-dir", cmp.Or(os.Getenv("ETCD_DATA_DIR"), "default.castaway"),
		"data `directory` to create; ETCD_DATA_DIR sets the default")
	f.BoolVar(&o.DropAuth, "drop-auth", false,
		"turn authentication off, for example to replace a lost root password; users and roles are kept")
	f.BoolVar(&o.NoChecksum, "skip-hash-check", false,
		"accept a file without a checksum, such as member/snap/db of a stopped etcd")
	f.BoolVar(&o.safeRestart, "safe-restart", false, "skip the revisions of lost writes, and discard the history")
	f.BoolVar(&o.exactCopy, "exact-copy", false, "keep the revision and the history; later writes reuse lost revisions")
	f.Uint64Var(&o.bump, "bump-revision", 0, "add this `number` to the revision, and discard the history")
	cmd.MarkFlagsMutuallyExclusive("safe-restart", "exact-copy", "bump-revision")
	return cmd
}

// restore creates the data directory from the snapshot in file, and prints a summary to out.
func (o *restoreOptions) restore(file string, out io.Writer) error {
	if o.bump > maxRevisionBump {
		return fmt.Errorf("--bump-revision: expected at most %d, found %d", uint64(maxRevisionBump), o.bump)
	}
	if o.dataDir == "" {
		return errors.New("--data-dir: expected the name of a directory")
	}
	bump := kv.Revision(o.bump)
	if o.safeRestart {
		bump = server.SafeRestart
	} else if bump == 0 && !o.exactCopy {
		return errors.New(chooseRestore)
	}

	state, err := etcddb.Load(file, o.Options)
	if errors.Is(err, etcddb.ErrNotSnapshot) {
		state, err = o.loadExport(file)
	}
	if err != nil {
		return snapshotError(file, err)
	}
	switch err := server.Restore(o.dataDir, state, bump); {
	case errors.Is(err, server.ErrNotEmpty):
		return fmt.Errorf("%w; choose another one with --data-dir", err)
	case errors.Is(err, server.ErrRevisionTooHigh):
		return fmt.Errorf("%s: %w; check where the file comes from, and --bump-revision", file, err)
	case err != nil:
		return cli.Failure(err)
	}

	store := state.Store()
	// Suggest a larger quota if the data already fills half of the default.
	quota := ""
	if state.Size() > machine.DefaultQuota/2 {
		quota = fmt.Sprint(" --quota-backend-bytes ", 2*state.Size())
	}
	notes := formatAuth(state.Auth()) + formatOwner(o.dataDir)
	_, err = fmt.Fprintf(out, "restored revision %d, with the history from revision %d on; keys: %d, leases: %d\n%s"+
		"To serve it: castaway serve --data-dir %s%s\n",
		store.Revision(), max(1, store.Compacted()), store.Len(), state.Leases().Len(), notes,
		syntax.ShellQuote(o.dataDir), quota)
	return err
}

// loadExport reads the output of server.Node.Export. For any other file, it returns etcddb.ErrNotSnapshot.
func (o *restoreOptions) loadExport(file string) (*machine.Machine, error) {
	in, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer in.Close() //nolint:errcheck // read-only

	const magic = "castaway"
	export := bufio.NewReader(in)
	if start, _ := export.Peek(len(magic)); string(start) != magic {
		return nil, etcddb.ErrNotSnapshot
	}

	state, err := machine.LoadExport(machine.DefaultConfig(0), export)
	if err == nil && o.DropAuth {
		_, err = state.Apply(0, kv.AuthRequest{Action: kv.AuthDisable})
	}
	return state, err
}

// formatOwner returns a line of advice if root has written the store in dir, and otherwise "".
func formatOwner(dir string) string {
	if os.Geteuid() != 0 {
		return ""
	}
	return "Only root can use the new files. If the server runs as another user: " +
		syntax.ShellJoin([]string{"chown", "-RH", "USER", dir}) + "\n"
}

// formatAuth returns lines that say whether the data is protected, or "" if there are no users and roles.
func formatAuth(state auth.State) string {
	users, roles := len(state.Users()), len(state.Roles())
	if users+roles == 0 {
		return ""
	}

	protection := "off: every client can read and change the data"
	if state.Enabled() {
		protection = "on"
	}
	return fmt.Sprintf("users: %d, roles: %d; authentication is %s\n"+
		"Users deleted since the snapshot come back, as do old passwords and permissions.\n", users, roles, protection)
}

// snapshotError adds the snapshot's file name to an error from etcddb.Load or loadExport. Unless the error comes from
// the operating system or already says what to do, it also adds advice.
func snapshotError(file string, err error) error {
	advice := "etcdctl make-mirror copies the keys without a file"
	switch {
	case errors.As(err, new(*fs.PathError)): // it already names the file
		return err
	case errors.As(err, new(syscall.Errno)), errors.Is(err, server.ErrUnknownVersion):
		return fmt.Errorf("%s: %w", file, err)
	case errors.Is(err, mvcc.ErrDamaged): // the file is one of Castaway's exports, not a snapshot of etcd
		advice = "export it again, and keep it as binary data"
	case errors.Is(err, etcddb.ErrNoChecksum):
		advice = "if it is incomplete, save it again; if it comes from etcd's data directory, add --skip-hash-check"
	case errors.Is(err, etcddb.ErrInconsistent):
		advice = "if etcd still serves, compact it at its current revision, and save it again"
	case errors.Is(err, etcddb.ErrNotSnapshot), errors.Is(err, etcddb.ErrDamaged), errors.Is(err, etcddb.ErrInUse):
		advice = "make a snapshot with etcdctl snapshot save"
	}
	return fmt.Errorf("%s: %w: %s", file, err, advice)
}
