// Package page writes the story of a run as one HTML page, which needs no other file and no
// network.
//
//	err := page.Write(file, &page.Page{Title: "mixed, seed 7", Story: story, Text: explanation})
//
// The code is in internal/sim/tools/page, whose documentation says what a page promises.
package page

import (
	"io"

	_ "github.com/lockstep-log/lockstep/internal/sim/enginesim/enginestory" // the words for the engine's events
	core "github.com/lockstep-log/lockstep/internal/sim/tools/page"
)

// Page is the content of a page.
type Page = core.Page

// Picture is a complete HTML page that is shown inside a frame.
type Picture = core.Picture

// Write writes the page as HTML.
func Write(w io.Writer, p *Page) error { return core.Write(w, p) }
