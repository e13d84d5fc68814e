// Package cli holds what all commands of castaway share: exit statuses, signals, files and progress output.
//
// A command selects its exit status through the error that it returns. A plain error means invalid input, [Failure]
// marks a problem of the environment, and [ErrCheckFailed], [ErrUndecided] and [ExitStatus] stand for results that
// were already printed. After [MarkFailed], the status is [StatusFailed] in any case.
//
// Simulations and blocking reads can't be canceled, so by default a signal exits the process. It first waits
// briefly for [Output], [WriteFile] and [WriteFileAtomic], to avoid partial lines and files. Commands that have
// state to save call [SetGracefulShutdown] and watch their context instead.
//
// A panic exits with [StatusBug] if it is in the command's own goroutine. In any other, it aborts the process.
package cli
