// Package syntax provides the building blocks for parsers of shell-like, line-oriented languages. Scenarios and etcdctl
// commands share it, so that quoting and error messages are the same in both.
//
// [Split] turns a line into words that remember their byte offsets. A recursive-descent parser consumes them through a
// [Reader], or through an [OptionSet] for GNU-style options. Each read states what it expects, which gives useful
// errors without further code in the parser. For the line `crsh S1`,
//
//	r.Choice("action", "crash", "restart")
//
// fails with `unknown action "crsh": did you mean "crash"?`.
//
// These errors carry no position. The caller that knows the line builds an [Error] from [Reader.Offset], unless
// [ErrorAt] has attached another offset.
package syntax
