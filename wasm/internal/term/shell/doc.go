// Package shell runs the part of bash that tutorials for etcdctl use. It has no files and starts no processes: etcdctl
// is a function that the caller provides, and a few filters such as cut, grep and jq are built in. mvdan.cc/sh parses
// the text. A command with syntax that this package can't run is refused before any of it has run.
//
// A [Session] takes lines of input and reports [Event]s. It differs from a shell in a terminal in three ways:
//
//   - A pasted transcript runs as printed. Prompts and indentation are removed, and lines of output are skipped.
//     If a command is refused and later ones might depend on it, the rest of the pasted text is ignored.
//   - A command that waits for other clients, such as a watch, becomes a job as if it had ended in &. Tutorials tell
//     the reader to open another terminal at that point. The next command starts only when the job has said that it
//     is waiting ([Process.Block]), so a watch never misses the put on the next line.
//   - Programs can add a [Note] for the margin, which is not part of their output.
//
// Each command line has limits on the commands that it runs, the bytes that it handles and the lines that it prints.
//
// We use the parser from mvdan.cc/sh, because a smaller parser would misread unsupported syntax instead of reporting
// it. We don't use that library's interpreter, which expects files and processes and has no limits on work or memory.
// Nor do we use its expand package, which would add 48 kB to the download. Since a new version of etcdctl might differ
// from our imitation, TestTerminal in tools/compat compares it and ctl with the real programs.
package shell
