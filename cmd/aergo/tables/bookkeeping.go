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

// diffFilter is a repository whose Diff passes on only what keep leaves of each difference.
type diffFilter struct {
	repo.API
	keep func(repo.Difference) (_ repo.Difference, differs bool)
}

// Diff implements repo.API.
func (f diffFilter) Diff(ctx context.Context, from, to, tableName string, fn func(repo.Difference) error) error {
	return f.API.Diff(ctx, from, to, tableName, func(d repo.Difference) error {
		if d, differs := f.keep(d); differs {
			return fn(d)
		}
		return nil
	})
}

// OnlyTables returns r for printing the differences in some tables.
func OnlyTables(r repo.API, names []string) repo.API {
	return diffFilter{r, func(d repo.Difference) (repo.Difference, bool) { return d, slices.Contains(names, d.Table) }}
}

// HideBookkeeping returns r for printing differences to people. Programs get all differences.
func (a Commands) HideBookkeeping(r repo.API) repo.API {
	if a.UI.JSON {
		return r
	}
	return &bookkeepingFilter{API: r}
}
