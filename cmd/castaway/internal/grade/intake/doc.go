// Package intake turns the arguments of castaway grade into students and the text that each of them handed in.
//
// A student is a file, a folder, or an ID in a table. [Collect] finds them without reading their files, and
// [Student.Read] turns one student's files, cells, and mail attachments into documents with links.
//
// A wrong grade hurts a student who can't see why, so nothing here chooses between two ways of reading the input. If
// the doubt is about the whole class, such as which column has the IDs, the error names the flag that settles it. If
// it's about one student, it goes into [Submission.Doubt], so that no student can stop the grading of the others.
package intake
