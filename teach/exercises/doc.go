// Package exercises holds the levels of "Invent compare-and-swap" and the transaction exercises, and plays them.
//
// This package is not a supported API, and may change in any release.
//
// Each is one task file of package interleave. A level has a dare: the learner first schedules its broken program until
// a client is harmed, and then repairs it. An exercise begins with the repair. A check searches all schedules of one
// program. It gives the verdict on a fix, for the page and for [Grade], and the hints for an attack.
//
// To add a task, put NAME.task into this folder and run make generate.
//
// # The words of a task
//
// Package interleave describes what a task does. These lines add what the page says. Only the title is required. In
// text, `backquotes` mark code and **asterisks** a new term.
//
//	title TEXT, about TEXT       the heading, and a paragraph of the problem
//	dare TEXT, how TEXT          the challenge that makes the task a level, and the moves that it offers
//	hint TEXT                    a hint for the dare or, in an exercise, for the answer
//	question TEXT                the heading of the choices
//	note TEXT                    explains the variables of a typed answer
//	invents TEXT                 completes "You just invented"
//	keep NAME: TEXT              the rule that joins the strip
//	passed TEXT                  a paragraph for a correct answer
//	practice NAME                a built-in exercise that follows this task
//	objective TEXT, minutes N    for the list of lessons
//	lecturer LABEL: TEXT         a note for the lecturer
//	reference URL                where to read more
//
// A fenced block of sh or go shows the fix for etcdctl or clientv3. In the first, a line "# prints TEXT" quotes the
// output of the command before it.
//
// # The figure
//
// Without these lines, the figure shows all keys, and describes each request by what the store did.
//
//	draw KEY PICTURE FIELD…      always shows the key, with a [Picture], and with its mod, create or version
//	offer pause delay            only these faults get buttons, and must suffice to win; the others are crash,
//	                             lose-request and lose-response
//	caption TEXT, happy TEXT     what stands below a client's name; the second also makes it smile
//	narrate TEXT                 the sentence for a step without a timeout, unless the learner has typed its request
//
// The last three are like "label": their text may begin with "when CONDITION:", and the first that applies is used.
package exercises
