// Package serve implements castaway serve, and the offline commands verify, repair and restore.
//
// It translates etcd's flags, environment variables and configuration file into the options of package server,
// opens the listeners, and owns the process's log and shutdown. Flags that are meaningless for a single member are
// accepted with a warning, so that existing deployments keep working.
package serve
