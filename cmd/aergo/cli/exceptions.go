package cli

import (
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table"
)

// namedExceptions is the maximum number of exceptions (values that do not fit their column's type) that a
// note lists for one column.
const namedExceptions = 3

// NoteExceptions prints a note for each column in which values were stored that do not fit the column's type.
func NoteExceptions(to *ui.Streams, list []table.Exceptions) {
	for _, e := range list {
		count := Count(e.Count, "exception", "")
		to.Note("column %s of %s stays %s, with %s: %s", e.Column, e.Table, e.Type, count, shape.ExceptionWords(e, namedExceptions))
	}
}

// NoteLeftOut prints a note for each column in which an SQL statement skipped values that do not fit the
// column's type.
func NoteLeftOut(to *ui.Streams, list []table.Exceptions) {
	for _, e := range list {
		count := Count(e.Count, "exception", "")
		to.Note("left out %s in column %s of %s: %s", count, e.Column, e.Table, shape.ExceptionWords(e, namedExceptions))
	}
}

// NoteStale warns, once for each column, of formula results whose inputs have changed since they were
// calculated.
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

// NoteWidened prints a note for each column whose type was widened to hold new values.
func NoteWidened(to *ui.Streams, grown []repo.WidenedColumn) {
	for _, g := range grown {
		to.Note("column %s of %s is now of type %s instead of %s", g.Column, g.Table, g.To, g.From)
	}
}
