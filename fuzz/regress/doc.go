// Package regress holds scenarios that once exposed a bug in Castaway, and their tests.
//
// This package is not a supported API, and may change in any release.
//
// That such a scenario passes proves little: any change of timing can turn it into a run that never gets near its bug.
// So each scenario comes with the edits that undo its fix, in undo_test.go, and must fail with them in a stated way.
// README.md explains how to add or repair a scenario.
package regress
