// Package markdown parses the playground's Markdown files: the lessons in teach/lessons and the bug narratives
// in examples/bugs.
//
// It runs only at build time and in tests. goldmark parses the syntax, this package checks the structure of the
// document, and lessonsgen and bugsgen write the result as TypeScript data. Neither the castaway
// binary nor the engine nor the browser bundle contains a Markdown parser.
//
// The result is structured text rather than HTML, because the playground's content security policy forbids inserting
// markup. For example, "the **leader**" becomes the plain [Span] "the " and the bold Span "leader".
//
// Errors begin with a line number and a colon.
package markdown
