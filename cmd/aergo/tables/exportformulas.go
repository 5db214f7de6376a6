package tables

import (
	"context"
	"slices"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format"
	"aergo/format/formulaguard"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// CSV cannot say that a cell is a text. A spreadsheet runs =1+1, and any other program takes the apostrophe
// of '=1+1 for data. Only the user knows who reads the file.

// refuseFormulas returns rows that fail at the first text that a spreadsheet would run.
func refuseFormulas(ctx context.Context, r repo.API, rows rowIterator, o exportOptions) rowIterator {
	var comps []key.Component
	check := func(row repo.Row) error {
		if formulaguard.HasSign(row.Tuple) { // avoids decoding most keys
			comps, _ = key.AppendDecoded(comps[:0], row.Tuple) // the writer reports a key that is damaged
			for _, c := range comps {
				if text, _ := c.Text(); formulaguard.IsFormula([]byte(text)) {
					return o.explainFormula(format.FormulaError("a key", []byte(text)))
				}
			}
		}
		name, enc, err := findFormula(ctx, r, row)
		if enc == nil {
			return err
		}
		return o.explainFormula(format.FormulaError(format.DescribeCell(row.Tuple, name), value.AppendPlain(nil, enc)))
	}
	return func(fn func(repo.Row) error) error {
		return rows(func(row repo.Row) error {
			if err := check(row); err != nil {
				return err
			}
			return fn(row)
		})
	}
}

// findFormula returns a field of a row that a spreadsheet would run, or a nil value.
func findFormula(ctx context.Context, r repo.API, row repo.Row) (name string, enc []byte, err error) {
	mayHide := formulaguard.MayHideFormula(row.Data)
	for field := rowcodec.CursorOf(row.Data); field.Next(); {
		switch kind := value.KindOf(field.Value); {
		case kind == value.KindLong:
			err := repo.WholeRows(ctx, r, func(whole repo.Row) (err error) {
				name, enc, err = findFormula(ctx, r, whole)
				return err
			})(row)
			return name, enc, err
		case kind == value.KindText && !mayHide && !formulaguard.BeginsFormula(rowcodec.TextOf(field.Value)): // most texts
		case format.IsFormula(field.Value):
			return string(field.Name), field.Value, nil
		}
	}
	return "", nil, nil
}

// refuseFormulaNames fails if a spreadsheet would run the name of a column.
func refuseFormulaNames(columns []format.Column, o exportOptions) error {
	if i := slices.IndexFunc(columns, func(c format.Column) bool { return formulaguard.IsFormula([]byte(c.Name)) }); i >= 0 {
		return o.explainFormula(format.FormulaError("the header", []byte(columns[i].Name)))
	}
	return nil
}

func (o exportOptions) explainFormula(err error) error {
	command := "aergo export " + cli.ShellWord(o.table)
	if o.at != "" {
		command += " --at " + cli.ShellWord(o.at)
	}
	return cli.WithHint("run "+ui.Clean(command)+" with --for-spreadsheet to put an apostrophe before such texts, "+
		"with --as-is if a program reads the file, or with -o FILE.xlsx", err)
}
