package links

import (
	"context"
	"fmt"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/problem"
	"aergo/ops/query"
	"aergo/repo"
)

// ErrSelect says that a query does not tell which rows are to be quoted.
var ErrSelect = problem.New("links.select", "the query names no rows")

// Selected returns the choice of the rows of a table whose keys a query answers. The query is about the
// tables of the other ledger, and runs here, in a repository that supplies only the SQL engine.
func Selected(ctx context.Context, in *repo.Repo, table, sql string) Choice {
	return func(source Source) (map[string][][]lang.Value, error) {
		s, ok := source.(*Ledger)
		if !ok {
			return nil, fmt.Errorf("%w: only another repository can be asked in SQL", ErrSelect)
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
		var places []int
		there := query.WithPresent(ctx, func() (query.Snapshot, error) { return query.Snapshot{Ledger: l, Tree: s.tree}, nil })
		err = in.Query(there, repo.QueryRequest{SQL: sql}, func(row repo.QueryRow) (err error) {
			if row.Values == nil {
				places, err = placesOf(t.Table, row)
				return err
			}

			key := make([]lang.Value, len(places))
			for i, at := range places {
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
		return map[string][][]lang.Value{table: keys}, err
	}
}

// placesOf returns where the columns of a table's key stand in an answer.
func placesOf(t *lang.Table, head repo.QueryRow) (places []int, err error) {
	var names []string
	for _, c := range head.Columns {
		names = append(names, c.Name)
	}
	for _, column := range t.Key {
		at := slices.Index(names, column)
		if at < 0 {
			return nil, fmt.Errorf("%w: its answer lacks %s, which is in the key of %s", ErrSelect, column, t.Name)
		}
		places = append(places, at)
	}
	return places, nil
}
