package importer

import (
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/table/hiddenkey"
)

// An ordinary import takes a file with only some of the columns, widens inferred types, and keeps a cell that
// does not fit as an exception. A strict one refuses all three, since nobody reads the notes of a CI job.

// checkColumns fails unless the file has exactly the table's columns, and those that the request adds. g is
// the schema that an ordinary import would leave.
func (im *importer) checkColumns(g schemaExtension) error {
	t := &im.before.Table
	if !HasKey(t.Schema) || len(t.Schema.Columns) == 0 {
		return hint.With(fmt.Errorf("%w: there is no table %s with columns to check the file against", edit.ErrColumns, t.Name),
			"aergo ls lists the tables; to create one, import the file once without --strict")
	}

	var lacking []string
	for _, c := range t.Schema.Columns {
		isInFile := slices.ContainsFunc(im.file.Rows.Columns(), func(f format.Column) bool { return f.Name == c.Name })
		if !isInFile && !hiddenkey.Is([]string{c.Name}) {
			lacking = append(lacking, c.Name)
		}
	}
	if len(lacking) > 0 {
		return hint.With(fmt.Errorf("%w: the file lacks the column %s of %s", edit.ErrColumns, strings.Join(lacking, ", "), t.Name),
			"put it back; if the table is to lose it too, see aergo schema --help")
	}
	if len(g.fresh) > 0 && !im.req.AddColumns {
		return &UnknownColumnsError{Table: t.Name, Columns: g.fresh}
	}
	if len(g.grown) > 0 {
		w := g.grown[0]
		return hint.With(fmt.Errorf("a cell %w: %s has type %s, but the file needs %s", format.ErrType, w.Column, w.From, w.To),
			fmt.Sprintf("correct the file, or change the type: aergo schema %s %s", t.Name, hint.Quote(w.Column+"="+w.To.String())))
	}
	return nil
}

// maxMisfits limits the cells that a refusal lists.
const maxMisfits = 1000

// noteMisfits records the new exceptions of a changed row. Those that the table has already may stay.
func (im *importer) noteMisfits(c *format.Change) {
	for _, f := range c.Fields {
		if t := im.ingest.columns[f.Name].Type; len(f.After) > 0 && t.IsException(f.After) && len(im.misfits) <= maxMisfits {
			cell := im.file.locate(c.Tuple, f.Name)
			cell.text += " is not of type " + t.String()
			im.misfits = append(im.misfits, cell)
		}
	}
}

// misfitError lists the cells that noteMisfits has recorded. It returns nil if there are none.
func (im *importer) misfitError() error {
	if len(im.misfits) == 0 {
		return nil
	}
	list := listRows(im.misfits[:min(len(im.misfits), maxMisfits)], "", len(im.misfits) > maxMisfits)
	return hint.With(fmt.Errorf("table %s: a cell %w%s", im.before.Name, format.ErrType, list),
		"correct these cells; without --strict they are kept as exceptions")
}
