// Package grade implements castaway grade, which grades homework from the playground, and castaway exercises.
//
// Grading has four steps:
//
//  1. The arguments become students, either one for each file or folder (files.go, sections.go) or one for each ID
//     in a table (sheet.go splits it, layout.go finds the ID column, answers.go finds the students' columns, and
//     table.go checks each row).
//  2. A student's files, cells, and mail attachments become documents (document.go), in which links.go finds the links.
//  3. The assignment grades each attempt in those documents, and the best one counts (result.go).
//  4. If students have their own seeds, seeds.go checks that the attempt is that student's.
//
// A wrong grade hurts a student who can't see why, so we never guess. If it's unclear whose work a row is, the command
// fails and names the line. If one student's work is unreadable or might be somebody else's, that student is marked for
// review. "no" is only for work that we could read and that doesn't solve the task.
package grade
