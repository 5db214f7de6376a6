package builtin

import (
	"cmp"
	"context"
	"slices"

	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/refedit"
	"aergo/repo/ref"
)

// Source is a repository as a caller's statements may read it. Revisions are written as in package repo; the
// empty revision includes uncommitted changes.
type Source struct {
	Repo  *plumbing.Repository
	At    string // the revision for tables that name none
	Scope *Scope // nil if the caller may read the whole repository
	// State resolves revisions for reading rows, where a revision may include uncommitted changes, and Block
	// for reading history. Each may be nil.
	State, Block Resolver

	Branch         *ref.Name // the current branch, which may be none; nil for the one that is checked out
	HidesOtherWork bool      // the caller may not see the uncommitted changes of other branches
}

// Resolver maps a revision that a query names to the revision that is actually read. It returns an error if
// the query may not read that revision.
type Resolver func(ctx context.Context, rev string) (string, error)

// Scope is the part of a repository that a caller with limited rights or resources may query.
type Scope struct {
	// Resolve returns the block that a revision names, and fails if that block is outside the scope. It
	// receives an empty rev when a query reads a table without naming a revision.
	Resolve  Resolver
	Branches []ref.Branch
	Current  ref.Name
	Tags     []ref.Tag
	// MemoryBytes limits the memory of a statement. SQLite may take as much again for sorting and grouping.
	MemoryBytes int64
}

// Revision returns given, or the default revision if given is empty.
func (s Source) Revision(given string) string { return cmp.Or(given, s.At) }

// Reader returns a new reader of the source's tables.
func (s Source) Reader() *query.Reader { return query.NewReader(s.Repo).SetResolver(s.state) }

func (s Source) state(ctx context.Context, rev string) (string, error) {
	return s.resolve(ctx, s.State, s.Revision(rev))
}

func (s Source) block(ctx context.Context, rev string) (string, error) {
	return s.resolve(ctx, s.Block, rev)
}

// resolve passes a revision through a resolver, and then through the scope.
func (s Source) resolve(ctx context.Context, first Resolver, rev string) (_ string, err error) {
	if first != nil {
		if rev, err = first(ctx, rev); err != nil {
			return "", err
		}
	}
	if s.Scope != nil {
		return s.Scope.Resolve(ctx, rev)
	}
	return rev, nil
}

// blockRange resolves a revision or a range FROM..TO for reading history. from is empty unless it is a range.
func (s Source) blockRange(ctx context.Context, rev string) (from, to string, err error) {
	if first, last, isRange := cutRange(rev); isRange {
		rev = last
		if from, err = s.block(ctx, first); err != nil {
			return "", "", err
		}
	}
	to, err = s.block(ctx, rev)
	return from, to, err
}

// diff calls fn with the rows that differ between two revisions, in one table or in all of the user's.
func (s Source) diff(ctx context.Context, from, to, tableName string, fn func(query.Difference) error) error {
	from, err := s.block(ctx, from)
	if err != nil {
		return err
	}
	if to, err = s.state(ctx, to); err != nil {
		return err
	}
	return query.Diff(ctx, s.Repo, from, to, tableName, func(d query.Difference) error {
		if tableName == "" && query.IsHidden(d.Table) {
			return nil
		}
		return fn(d)
	})
}

// changes calls fn with the changes of rows up to a revision, or in a range.
func (s Source) changes(ctx context.Context, req query.ChangesRequest, fn func(query.RowChange) error) (err error) {
	if req.Without, req.Rev, err = s.blockRange(ctx, req.Rev); err != nil {
		return err
	}
	return query.Changes(ctx, s.Repo, req, fn)
}

// tables returns the user's tables at a revision, with their sizes.
func (s Source) tables(ctx context.Context, rev string) ([]query.Table, error) {
	rev, err := s.state(ctx, rev)
	if err != nil {
		return nil, err
	}
	all, err := query.Tables(ctx, s.Repo, rev)
	return slices.DeleteFunc(all, func(t query.Table) bool { return query.IsHidden(t.Name) }), err
}

func (s Source) branches(ctx context.Context) (all []ref.Branch, current ref.Name, err error) {
	if s.Scope != nil {
		return s.Scope.Branches, s.Scope.Current, nil
	}
	all, current, err = refedit.Of(s.Repo).Branches(ctx)
	return all, *cmp.Or(s.Branch, &current), err
}

func (s Source) tags(ctx context.Context) ([]ref.Tag, error) {
	if s.Scope != nil {
		return s.Scope.Tags, nil
	}
	return refedit.Of(s.Repo).Tags(ctx)
}
