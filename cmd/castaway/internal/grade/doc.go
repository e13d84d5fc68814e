// Package grade implements castaway grade, which grades homework from the playground, and castaway exercises.
//
// Grading has three steps:
//
//  1. The package intake turns the arguments into students, and each student's files or cells into documents.
//  2. The assignment grades each attempt in those documents, and the best one counts (result.go).
//  3. If students have their own seeds, seeds.go checks that the attempt is that student's.
//
// If a student's work is unreadable or might be somebody else's, that student is marked for review. "no" is only for an
// answer that we could read and that doesn't solve the task.
package grade
