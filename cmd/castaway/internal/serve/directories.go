package serve

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/castaway-kv/castaway/internal/syntax"
)

// etcdDir returns the data directory that etcd would use with the given assignments.
func etcdDir(assignments []assignment) string {
	values := map[string]string{}
	for _, a := range assignments {
		values[a.setting.name] = a.value
	}
	return cmp.Or(values["data-dir"], cmp.Or(values["name"], "default")+".etcd")
}

// hasData reports whether dir is a data directory of castaway that has been used, or in which a restore has begun.
func hasData(dir string) bool {
	volumes, _ := os.ReadDir(filepath.Join(dir, "log")) // server.Open reports a directory that can't be read
	_, errStaging := os.Stat(filepath.Join(dir, "restore.part"))
	_, errSwap := os.Stat(filepath.Join(dir, "restore.swap"))
	return dir != "" && (len(volumes) > 0 || errStaging == nil || errSwap == nil)
}

// hasEtcdData reports whether etcd has used dir. If it can't be read, it probably belongs to the user that ran etcd.
func hasEtcdData(dir string) bool {
	_, errDir := os.Stat(dir)
	_, err := os.Lstat(filepath.Join(dir, "member"))
	return errDir == nil && (err == nil || errors.Is(err, fs.ErrPermission))
}

// checkDirectories makes sure that the server does not overlook data in etcdDir, which etcd would use. It must
// not start empty there, and so without authentication. embed rejects etcd's data in --data-dir itself.
func (o *serveOptions) checkDirectories(etcdDir string) (warnings []string, err error) {
	dir := o.config.Dir
	if dir == "" {
		return nil, nil
	}

	if o.walDir != "" {
		if !isWithin(o.walDir, dir) {
			return nil, fmt.Errorf("--wal-dir %s is not within --data-dir %s, where the log always is: "+
				"remove the setting and put --data-dir on the disk you want for the log", o.walDir, dir)
		}
		if logs, _ := fs.Glob(os.DirFS(o.walDir), "*.wal"); len(logs) > 0 {
			return nil, fmt.Errorf("--wal-dir %s contains an etcd log, which castaway can't read: "+
				"import etcd's data with castaway restore and remove the setting", o.walDir)
		}
		warnings = []string{"--wal-dir has no effect: the log is always in " + filepath.Join(dir, "log")}
	}

	wouldStartEmpty := !hasData(dir)
	switch {
	case isSameFile(etcdDir, dir), !hasEtcdData(etcdDir) && !hasData(etcdDir):
		return warnings, nil
	case wouldStartEmpty && hasEtcdData(etcdDir):
		db := filepath.Join(etcdDir, "member", "snap", "db")
		restore := syntax.ShellJoin([]string{
			"castaway", "restore", db, "--skip-hash-check", "--safe-restart", "--data-dir", dir,
		})
		return nil, fmt.Errorf("%[1]s is an etcd data directory, and %[2]s would be empty: nothing was changed; "+
			"to import etcd's data, run %[3]s; to start empty, move %[1]s away", etcdDir, dir, restore)
	case wouldStartEmpty:
		return nil, fmt.Errorf("%[1]s is a castaway data directory, and %[2]s would be empty: nothing was changed; "+
			"to serve it, set --data-dir %[3]s; to start empty, move it away", etcdDir, dir, syntax.ShellQuote(etcdDir))
	}
	return append(warnings, fmt.Sprintf("the data in %s is not served: the data directory is %s", etcdDir, dir)), nil
}

// isSameFile reports whether a and b lead to one file that exists.
func isSameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// isWithin reports whether path is dir or below it, going by their names.
func isWithin(path, dir string) bool {
	path, errPath := filepath.Abs(path)
	dir, errDir := filepath.Abs(dir)
	relative, err := filepath.Rel(dir, path)
	return cmp.Or(errPath, errDir, err) == nil && filepath.IsLocal(relative)
}
