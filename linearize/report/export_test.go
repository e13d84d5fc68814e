package report

import (
	"io"

	"github.com/castaway-kv/castaway/internal/markup"
)

// SVG writes p without a page around it.
func (p *Picture) SVG(out io.Writer) error {
	w := &markup.Writer{}
	p.draw(w)
	_, err := w.WriteTo(out)
	return err
}
