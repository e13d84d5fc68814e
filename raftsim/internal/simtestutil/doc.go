// Package simtestutil provides the configurations, workloads, checks and state machine that the
// tests of raftsim and its subpackages share. Only tests import it.
package simtestutil
