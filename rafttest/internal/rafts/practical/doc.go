// Package practical tests that rafttest reports nothing, not even a warning, for correct Rafts that depart from the
// paper's presentation. Its tests contain one small Raft with many variants.
package practical
