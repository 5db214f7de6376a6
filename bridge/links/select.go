package links

import (
	"context"
	"fmt"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/query"
	"aergo/repo"
)

// ErrSelect is wrapped when a query does not identify the rows to quote.
var ErrSelect = problem.New("links.select", "the query does not identify rows to quote")

// ChooseByQuery returns the Choice of the rows of a table whose keys a query returns. The query reads the
// tables of the other ledger, but runs locally; the repository in supplies only the SQL engine.
func ChooseByQuery(ctx context.Context, in *repo.Repo, table, sql string) Choice {
	return func(source Source) (map[string]Selection, error) {
		s, ok := source.(*Ledger)
		if !ok {
			return nil, hint.With(fmt.Errorf("%w: only a link to a repository can be queried with SQL", ErrSelect),
				"name the rows by their keys instead: aergo quote LINK TABLE KEY...")
		}
		t, err := s.Table(ctx, table)
		if err != nil {
			return nil, err
		}
		l, err := in.Inside().Ledger(ctx)
		if err != nil {
			return nil, err
		}

		var words []string
		var positions []int
		there := query.WithCurrentState(ctx, func() (query.Snapshot, error) { return query.Snapshot{Ledger: l, Tree: s.tree}, nil })
		err = in.Query(there, repo.QueryRequest{SQL: sql}, func(row repo.QueryRow) (err error) {
			if row.Values == nil {
				positions, err = keyPositions(t.Table, row)
				return err
			}

			key := make([]lang.Value, len(positions))
			for i, at := range positions {
				if key[i], err = lang.Of(row.Values[at]); err != nil {
					return err
				}
			}
			words = append(words, link.KeyOf(key).Plain())
			return nil
		})

		var keys [][]lang.Value
		if err == nil && len(words) > 0 {
			keys, err = s.Keys(ctx, table, words...)
		}
		return map[string]Selection{table: {Keys: keys}}, err
	}
}

// keyPositions returns the positions of a table's key columns in a query's result.
func keyPositions(t *lang.Table, head repo.QueryRow) (positions []int, err error) {
	for _, column := range t.Key {
		at := slices.IndexFunc(head.Columns, func(c repo.QueryColumn) bool { return c.Name == column })
		if at < 0 {
			return nil, hint.With(fmt.Errorf("%w: its result lacks %s, which is a key column of %s", ErrSelect, column, t.Name),
				"add "+column+" to the columns after SELECT")
		}
		positions = append(positions, at)
	}
	return positions, nil
}
