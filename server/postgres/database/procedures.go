package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"aergo/internal/hint"
	"aergo/ops/proposal"
	"aergo/ops/sharing"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/sql/procedure"
	"aergo/table"
)

// Call runs a procedure on the database, and returns its row. committed is the result of the SQL commit that
// the connection made just before the call. On connections where each SQL commit makes a block, the procedure
// aergo_commit returns that result.
func (db *Database) Call(
	ctx context.Context, c *procedure.Call, params map[string]string, committed CommitResult, warn func(string),
) ([][]byte, error) {
	t, err := db.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer t.Close()
	return c.Run(ctx, operator{t, committed, warn}, params)
}

// operator gives the SQL procedures of one connection access to the repository. Its current branch is the
// database's branch, and it resolves revisions as a query does. Each change requires write access to the
// branch or tag that it moves.
type operator struct {
	t         *Transaction
	committed CommitResult
	warn      func(string)
}

// operate runs an operation that changes a branch or a tag through the Writer.
func operate[T any](ctx context.Context, o operator, name ref.Name, op func(r *repo.Repo) (T, error)) (T, error) {
	out, err := o.t.db.Writer.Operate(ctx, o.t.opened, name, func(r *repo.Repo) (any, error) { return op(r) })
	result, _ := out.(T) // out is nil if op has not run
	return result, err
}

// operateOnCurrentBranch is like operate for an operation on the database's branch.
func operateOnCurrentBranch[T any](ctx context.Context, o operator, op func(r *repo.Repo) (T, error)) (T, error) {
	if err := o.t.MayWrite(ctx); err != nil {
		var nothing T
		return nothing, err
	}
	return operate(ctx, o, o.t.branch, func(r *repo.Repo) (T, error) { return op(o.t.onBranch(r)) })
}

// onBranch returns a handle of r that works on the database's branch, and does not wait for the connection.
func (t *Transaction) onBranch(r *repo.Repo) *repo.Repo {
	in := r.Inside().OnBranch(t.branch)
	in.Opts.CallerLocks = t.db.CallerLocks
	return repo.Over(in)
}

func (o operator) Branches(ctx context.Context) ([]ref.Branch, ref.Name, error) {
	all, _, err := o.t.repo.Branches(ctx)
	return all, o.t.branch, err
}

func (o operator) Schema(ctx context.Context, name, _ string) (*table.Schema, error) {
	return o.t.Schema(ctx, name)
}

func (o operator) Remotes(ctx context.Context) ([]repo.RemoteInfo, error) {
	if !o.t.db.IsOwn {
		return nil, nil
	}
	return o.t.repo.Remotes(ctx)
}

func (o operator) CreateBranch(ctx context.Context, name ref.Name, at string) (ref.Branch, error) {
	start, err := o.t.revisions.resolve(ctx, at)
	if err != nil {
		return ref.Branch{}, err
	}
	return operate(ctx, o, name, func(r *repo.Repo) (ref.Branch, error) { return r.CreateBranch(ctx, name, start) })
}

func (o operator) DeleteBranch(ctx context.Context, name ref.Name, force bool) (ref.Branch, error) {
	if name == o.t.branch {
		return ref.Branch{}, hint.With(fmt.Errorf("branch %s: %w", name, repo.ErrCurrent), "call aergo_switch first")
	}
	return operate(ctx, o, name, func(r *repo.Repo) (ref.Branch, error) {
		if o.t.db.IsOwn {
			return r.DeleteBranch(ctx, name, force)
		}
		return sharing.ApplyBranchEdit(ctx, r.Inside(), repo.BranchEdit{Branch: name, Force: force})
	})
}

func (o operator) CreateTag(ctx context.Context, name ref.Name, at, message string) (ref.Tag, error) {
	block, err := o.t.revisions.resolve(ctx, at)
	if err != nil {
		return ref.Tag{}, err
	}
	return operate(ctx, o, name, func(r *repo.Repo) (ref.Tag, error) { return r.CreateTag(ctx, name, block, message) })
}

// Checkout switches only this connection. It leaves the repository's HEAD alone, which all connections and
// commands share.
func (o operator) Checkout(ctx context.Context, name ref.Name) (repo.Checkout, error) {
	db, refs := o.t.db, o.t.repo.Inside().Refs
	b, err := refs.Branch(ctx, name)
	if err == nil {
		db.switchTo(Name{Repository: db.Repository, Branch: name})
		return repo.Checkout{Branch: name, Block: b.Head}, nil
	}
	if !errors.Is(err, ref.ErrNotFound) {
		return repo.Checkout{}, err
	}

	tag, err := refs.Tag(ctx, name)
	if errors.Is(err, ref.ErrNotFound) {
		err = hint.With(fmt.Errorf("%q: %w: no branch or tag has this name", name, repo.ErrNoRevision), "SELECT * FROM aergo_branches lists them")
	}
	if err != nil {
		return repo.Checkout{}, err
	}
	db.switchTo(Name{Repository: db.Repository, Revision: string(name)})
	return repo.Checkout{Tag: name, Block: tag.Block}, nil
}

// Commit commits the pending changes if the user owns the repository. For any other user it signs nothing,
// and returns the result of the SQL commit that the connection made just before this call.
func (o operator) Commit(ctx context.Context, req repo.CommitRequest) (repo.CommitResult, error) {
	if o.t.db.IsOwn {
		return operateOnCurrentBranch(ctx, o, func(r *repo.Repo) (repo.CommitResult, error) {
			if head, err := r.Inside().Refs.Head(ctx); err == nil && head.Branch == o.t.branch && o.t.db.Commit != nil {
				return o.t.db.Commit(ctx, r, req)
			}
			return r.Commit(ctx, req)
		})
	}
	if err := o.t.MayWrite(ctx); err != nil {
		return repo.CommitResult{}, err
	}
	if o.committed.Transactions == 0 {
		return repo.CommitResult{}, repo.ErrNothing
	}
	return repo.CommitResult{Block: o.committed.Block, Transactions: o.committed.Transactions}, nil
}

func (o operator) Merge(ctx context.Context, req repo.MergeRequest) (out repo.MergeResult, err error) {
	req.Message = cmp.Or(req.Message, "Merge "+req.Source)
	block, err := o.t.revisions.resolve(ctx, req.Source)
	if err != nil {
		return out, err
	}
	// The merge needs a branch's name to include the transactions that clients have committed there.
	if !o.t.db.IsOwn || !o.t.revisions.hasRef(ctx, ref.Name(req.Source)) {
		req.Source = block
	}
	out, err = operateOnCurrentBranch(ctx, o, func(r *repo.Repo) (repo.MergeResult, error) { return r.Merge(ctx, req) })
	for _, b := range out.Backfills {
		o.warn(b.String())
	}
	for _, c := range out.Workbooks {
		o.warn(c.String())
	}
	for _, s := range out.Settled {
		o.warn(s.String())
	}
	return out, err
}

func (o operator) Revert(ctx context.Context, name, message string) (repo.CommitResult, error) {
	// The name may identify a transaction rather than a revision, so it is passed on unresolved. But if it
	// does name a revision, the user must be allowed to see that revision. Only a revision that contains "/"
	// or "{" can be forbidden to the user, so only such revisions are checked.
	for end := range strings.SplitSeq(name, "..") {
		if !strings.ContainsAny(end, "/{") {
			continue
		}
		if _, err := o.t.revisions.resolve(ctx, end); err != nil {
			return repo.CommitResult{}, err
		}
	}
	return operateOnCurrentBranch(ctx, o, func(r *repo.Repo) (repo.CommitResult, error) { return r.Revert(ctx, name, message) })
}

func (o operator) Decide(ctx context.Context, req repo.ResolveRequest) (repo.Decision, error) {
	if !o.t.db.IsOwn { // the daemon's key signs the order that discards a change
		subject := strings.TrimSpace(req.Table + "/" + req.Key + " " + req.Field)
		req.Message = fmt.Sprintf("%s, as %s has chosen", cmp.Or(req.Message, "Resolve "+subject), o.t.db.User)
	}
	return operateOnCurrentBranch(ctx, o, func(r *repo.Repo) (repo.Decision, error) { return r.Decide(ctx, req) })
}

// Review acts on a proposal. The rights are checked by the repository that accepts the signed action.
func (o operator) Review(ctx context.Context, req proposal.Request) (proposal.Proposal, error) {
	if o.t.branch == "" {
		return proposal.Proposal{}, o.t.MayWrite(ctx)
	}
	return operate(ctx, o, "", func(r *repo.Repo) (proposal.Proposal, error) { return o.t.onBranch(r).Review(ctx, req) })
}
