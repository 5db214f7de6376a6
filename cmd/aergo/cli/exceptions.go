package cli

import (
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table"
)

// namedExceptions is how many exceptions of a column a note names.
const namedExceptions = 3

// NoteExceptions says which values have gone into their columns as exceptions.
func NoteExceptions(to *ui.Streams, list []table.Exceptions) {
	for _, e := range list {
		count := Count(e.Count, "exception", "")
		to.Note("column %s of %s stays %s, with %s: %s", e.Column, e.Table, e.Type, count, shape.ExceptionWords(e, namedExceptions))
	}
}

// NoteLeftOut says which exceptions a statement has not taken for values.
func NoteLeftOut(to *ui.Streams, list []table.Exceptions) {
	for _, e := range list {
		count := Count(e.Count, "exception", "")
		to.Note("left out %s in column %s of %s: %s", count, e.Column, e.Table, shape.ExceptionWords(e, namedExceptions))
	}
}

// NoteStale warns of stale results of formulas, once for each column.
func NoteStale(to *ui.Streams, list []repo.StaleResults) {
	said := map[string]bool{}
	for _, s := range list {
		warning := shape.StaleWords(s)
		if !said[warning] {
			to.Note("%s", warning)
		}
		said[warning] = true
	}
}

// NoteGrown says which columns have changed their type to hold new values.
func NoteGrown(to *ui.Streams, grown []repo.WidenedColumn) {
	for _, g := range grown {
		to.Note("column %s of %s is now of type %s instead of %s", g.Column, g.Table, g.To, g.From)
	}
}
