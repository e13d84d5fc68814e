// Package simtestutil provides the configurations, workloads and state machine that the
// tests of raftsim and its subpackages share. Only tests import it.
package simtestutil
