package worktree

import (
	"bytes"
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/ops/importer"
	"aergo/table"
	"aergo/table/value"
)

// Unless a file has a saved version, a number in a column without a stored notation has the decimals that it
// has in the table, as in a new clone. Comparisons take 1.5 and 1.50 for equal, so neither staging nor
// patching carries a change of trailing zeros across. If the user makes one, the file's bytes are stored. If
// the table or the shared spelling makes one, the file is built again from the table.

// changesZeros reports whether a change gives some number the same value with other decimals.
func changesZeros(c format.Change) bool {
	return slices.ContainsFunc(c.Fields, func(f format.FieldChange) bool {
		return value.IsNumber(f.Before) && !bytes.Equal(f.Before, f.After) && value.Equal(f.Before, f.After)
	})
}

func hasDecimals(schema *table.Schema) bool {
	return slices.ContainsFunc(schema.Columns, func(c table.Column) bool { return c.Type == value.TypeDecimal })
}

// keepsTableDecimals reports whether the staged file is known to have the table's decimals, without reading
// the table.
func (p *plan) keepsTableDecimals(schema *table.Schema, hasVersions bool) bool {
	if p.Made || !hasDecimals(schema) {
		return true
	}
	e := p.edits
	if hasVersions || e == nil || e.Copy.Rows == nil || e.File.Rows == nil || len(e.Renamed) > 0 || p.isRekeyed {
		return false
	}
	keeps := true
	err := format.ExactChanges(e.Copy.Rows, e.File.Rows, func(c format.Change) error {
		keeps = keeps && !changesZeros(c)
		return nil
	})
	return keeps && err == nil
}

// hasOtherDecimals reports whether the file's numbers may have other trailing zeros than the table and the
// layout l give them.
func (s *layoutState) hasOtherDecimals(l *importer.Layout) bool {
	return s.Spelling && (s.Copy == "" || s.Shared != l.Digest() && s.SharedSpelling != l.SpellingDigest())
}

// needsTableDecimals reports whether a text file has a decimal column, and the form that a rebuild gives.
func (t *Tree) needsTableDecimals(name string, w *fileState, e *edits) bool {
	return formats.HasStyle(formatOf(name)) && w.Form.Shared == t.sharedForm(name) && hasDecimals(e.Table.Schema)
}
