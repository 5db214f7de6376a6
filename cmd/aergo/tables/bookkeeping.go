package tables

import (
	"context"
	"slices"

	"aergo/repo"
)

// bookkeepingFilter is a repository whose Diff leaves out a network's fees, rewards and terms.
type bookkeepingFilter struct {
	repo.API
	hidden []string // the tables that were left out
}

// Diff implements repo.API.
func (f *bookkeepingFilter) Diff(ctx context.Context, from, to, tableName string, fn func(repo.Difference) error) error {
	return f.API.Diff(ctx, from, to, tableName, func(d repo.Difference) error {
		if !d.IsBookkeeping {
			return fn(d)
		}
		if !slices.Contains(f.hidden, d.Table) {
			f.hidden = append(f.hidden, d.Table)
		}
		return nil
	})
}

// tableFilter is a repository whose Diff leaves out all but some tables.
type tableFilter struct {
	repo.API
	names []string
}

// Diff implements repo.API.
func (f tableFilter) Diff(ctx context.Context, from, to, tableName string, fn func(repo.Difference) error) error {
	return f.API.Diff(ctx, from, to, tableName, func(d repo.Difference) error {
		if !slices.Contains(f.names, d.Table) {
			return nil
		}
		return fn(d)
	})
}

// OnlyTables returns r for printing the differences in some tables.
func OnlyTables(r repo.API, names []string) repo.API { return tableFilter{r, names} }

// HideBookkeeping returns r for printing differences to people. Programs get all differences.
func (a Commands) HideBookkeeping(r repo.API) repo.API {
	if a.UI.JSON {
		return r
	}
	return &bookkeepingFilter{API: r}
}
