package markup

// Table begins a table with the given class and column headings. Rows and EndTable follow.
func (w *Writer) Table(class string, headings ...string) {
	w.Printf(`<table class="%s"><tr>`, class)
	for _, heading := range headings {
		w.Printf(`<th scope="col">%s`, heading)
	}
}

// Row adds a row with the given class to a table. Its cells are written like the arguments of Printf.
func (w *Writer) Row(class string, cells ...any) {
	w.Printf("\n"+`<tr class="%s">`, class)
	for _, cell := range cells {
		w.Printf("<td>%v", cell)
	}
}

// EndTable ends a table.
func (w *Writer) EndTable() { w.Printf("</table>\n") }

// Sprintf returns a piece of HTML, formatted as by Printf, for use as an argument or a cell.
func Sprintf(format string, args ...any) *Writer {
	w := &Writer{}
	w.Printf(format, args...)
	return w
}
