package tables

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/refusals"
	"aergo/format"
	"aergo/repo"
	"aergo/repo/shape"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Ls returns the command aergo ls.
func (a Commands) Ls() *cobra.Command {
	var at string
	var limit uint64
	c := &cobra.Command{
		Use:               "ls [TABLE]",
		Short:             "List the tables, or a table's rows",
		Example:           "  aergo ls\n  aergo ls accounts -n 10\n  aergo ls accounts --at v1",
		Args:              cli.ExpectArgs(0, 1),
		ValidArgsFunction: a.Complete(cli.TableNames),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			list := func(at string) error {
				if len(args) == 0 {
					return a.listTables(ctx, r, at)
				}
				return a.listRows(ctx, r, args[0], at, limit)
			}
			err := list(at)
			if !hasVoidQuote(err) {
				return err
			}
			a.UI.Warn("uncommitted changes rely on a quote that is no longer valid, so only committed rows are listed; " +
				"run aergo stash && aergo stash pop to keep the changes that still apply")
			return list("HEAD")
		}),
	}
	a.RevisionFlag(c, &at, cli.AtUsage)
	c.Flags().Uint64VarP(&limit, "limit", "n", 0, "list the first `N` rows")
	return c
}

// hasVoidQuote reports whether err says that the uncommitted changes no longer apply, because they rely on a
// quote (a proven copy of another ledger's row) that its link now refuses. The cause is then in the other
// ledger, and not in an edit of this repository.
func hasVoidQuote(err error) bool {
	return errors.Is(err, repo.ErrStale) && refusals.VoidQuote.Matches(refusals.Text(err))
}

func (a Commands) listTables(ctx context.Context, r repo.API, at string) error {
	tables, err := r.Tables(ctx, at)
	if err != nil {
		return err
	}
	if len(tables) == 0 && !a.UI.JSON {
		a.UI.Note("no tables yet; create one with aergo add FILE or aergo put TABLE KEY FIELD=VALUE")
	}
	out := a.UI.Table(ui.Column{Title: "TABLE"}, ui.Column{Title: "ROWS", Right: true})
	for _, t := range tables {
		out.Item(shape.Table{Table: t.Name, Rows: t.Rows}, cli.TableTitle(t.Name), cli.Number(t.Rows))
	}
	out.Close()
	return nil
}

// errEnough ends a walk over rows.
var errEnough = errors.New("enough")

// rowIterator calls fn for each row, and stops at the first error.
type rowIterator func(fn func(repo.Row) error) error

// rowsOf returns an iterator over a table's rows, or over its first limit rows if limit is positive.
func rowsOf(ctx context.Context, r repo.API, tableName, at string, limit uint64) rowIterator {
	return func(fn func(repo.Row) error) error {
		n := uint64(0)
		err := r.Rows(ctx, tableName, at, func(row repo.Row) error {
			n++
			if limit > 0 && n > limit {
				return errEnough
			}
			return fn(row)
		})
		if errors.Is(err, errEnough) {
			return nil
		}
		return cli.SuggestName(ctx, r, tableName, cli.TableNames, err)
	}
}

func (a Commands) listRows(ctx context.Context, r repo.API, tableName, at string, limit uint64) error {
	return a.Paged(ctx, func() error {
		rows := rowsOf(ctx, r, tableName, at, limit)
		if a.UI.JSON {
			w := format.NewJSONLinesWriter(a.UI.Out)
			err := rows(repo.WholeRows(ctx, r, func(row repo.Row) error { return w.WriteRow(row.Tuple, row.Data) }))
			return cmp.Or(err, w.Close())
		}
		columns, err := columnsOf(ctx, r, tableName, at, rows)
		if err != nil {
			return err
		}
		return a.printRows(columns, rows)
	})
}

// columnsOf returns a table's columns. They come from the schema, if it declares them, and from
// the fields of the rows.
func columnsOf(ctx context.Context, r repo.API, tableName, at string, rows rowIterator) ([]format.Column, error) {
	schema, err := r.Schema(ctx, tableName, at)
	if err != nil {
		return nil, err
	}
	if declaresColumns(schema) {
		return shape.OtherColumns(format.ShownColumns(schema), rows)
	}
	var scan format.ColumnScan
	if err := rows(func(row repo.Row) error { return scan.Observe(row.Tuple, row.Data) }); err != nil {
		return nil, err
	}
	var key []string
	if schema != nil {
		key = schema.Key
	}
	return scan.Columns(key), nil
}

func declaresColumns(s *table.Schema) bool { return s != nil && len(s.Columns) > 0 && len(s.Key) > 0 }

func (a Commands) printRows(columns []format.Column, rows rowIterator) error {
	var titles []ui.Column
	position := map[string]int{}
	var keys []int
	for i, c := range columns {
		titles = append(titles, ui.Column{Title: c.Name, Right: c.Type == value.TypeInteger || c.Type == value.TypeDecimal})
		if c.Key {
			keys = append(keys, i)
		} else {
			position[c.Name] = i
		}
	}
	out := a.UI.DataTable(titles...)
	err := rows(func(row repo.Row) error {
		comps, err := rowkey.Decode(row.Tuple)
		if err != nil {
			return err
		}
		if len(comps) > len(keys) { // the row was written under an earlier key
			comps = []rowkey.Component{rowkey.Text(keytext.Format(comps))}
		}
		cells := make([]string, len(columns))
		for i, c := range comps[:min(len(comps), len(keys))] {
			cells[keys[i]] = c.String()
		}
		for _, f := range table.FieldList(row.Data) {
			if i, ok := position[f.Name]; ok {
				cells[i] = cli.Plain(f.Enc)
			}
		}
		out.Row(cells...)
		return a.UI.Failed()
	})
	out.Close()
	return err
}
