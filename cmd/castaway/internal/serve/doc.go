// Package serve implements castaway serve, and the offline commands verify, repair and restore.
//
// castaway serve translates etcd's settings into an embed.Config, and owns what belongs to the process: the log,
// signals, the garbage collector and systemd. One table, in table.go, says for each of etcd's flags whether it is
// implemented, ignored with a warning, or refused. The command line, the environment and the configuration file each
// yield a list of assignments to that table, and resolve applies all of them by the same rules.
package serve
