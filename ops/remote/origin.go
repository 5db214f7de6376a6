package remote

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/merge"
	"aergo/ops/exchange"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// isOrigin reports whether a remote decides for this repository: it is called origin, or this is its clone.
func isOrigin(ctx context.Context, l *branch.Ledger, name ref.Name, home exchange.Home) bool {
	if name == DefaultName {
		return true
	}
	d, err := l.DirectoryAt(ctx, home.Directory) // a stranger's Directory may not be stored
	return err == nil && l.Directory.MayFollow(d)
}

// isPeer reports whether source was made in a repository for which this one does not decide: this is no
// shared folder, and that is not its clone.
func isPeer(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, source branch.Block) bool {
	d, err := l.DirectoryAt(ctx, source.Directory)
	return err == nil && !r.Capabilities().ManyUsers && d.Upstream.Answers(l.Directory.Genesis) == nil
}

// takeConflicts pulls the head that an origin has made of a push, and records the outcome in out. The pushed
// branch then lists the conflicts that the push reports.
func takeConflicts(ctx context.Context, r *plumbing.Repository, home exchange.Home, pushed ref.Branch, out *PushResult) error {
	var pulled exchange.MergeResult
	err := r.Update(ctx, "push", func(c *plumbing.Change) error {
		c.Repeatable, pulled = true, exchange.MergeResult{}
		l, _, err := c.Begin(ctx)
		if err != nil || !isOrigin(ctx, l, out.Remote, home) {
			return err
		}
		if now, err := r.Refs.Branch(ctx, pushed.Name); err != nil || now != pushed {
			return plumbing.Ignore(err, ref.ErrNotFound)
		}
		head, err := l.Block(ctx, out.Block)
		if err != nil {
			return err
		}
		message := fmt.Sprintf("Merge %s:%s into %[2]s", cmp.Or(out.Remote, DefaultName), pushed.Name)
		source := merging.Source{Block: head, From: merging.FromOrigin}
		pulled, err = merging.MergeBlock(ctx, c, pushed, source, merging.Request{Message: message})
		return err
	})
	if err != nil || pulled.Block.IsZero() {
		return plumbing.Ignore(err, merge.ErrSchemaConflict) // that takes a pull which chooses a side
	}
	made, err := r.Resolve(ctx, pulled.Block.String())
	if err != nil {
		return err
	}
	// A merge that has taken the origin's order builds on an earlier block, and shows the origin's side.
	tookOrder := !pulled.UpToDate && made.Parent != pushed.Head && isBehind(ctx, r, made.Parent, []object.Hash{pushed.Head})
	out.LocalMoved, out.LocalMerged = pulled.FastForward || tookOrder, !pulled.FastForward
	if out.LocalMoved {
		addOverruled(&out.MergeResult, pulled.Excluded)
	}
	return nil
}

// addOverruled adds to m.Overruled the unresolved exclusions that m does not list yet. A daemon's answer
// omits the exclusions of earlier merges, but the user must learn why their branch loses these changes.
func addOverruled(m *exchange.MergeResult, exclusions []exchange.Exclusion) {
	isListed := lists.Set(slices.Concat(m.Excluded, m.Overruled), func(x exchange.Exclusion) exchange.TxID { return x.Transaction })
	for _, x := range exclusions {
		if !x.Decided && !isListed[x.Transaction] {
			m.Overruled = append(m.Overruled, x)
		}
	}
}
