package query

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/words"
)

// People read a history of commits, while a branch is a chain of blocks. The two differ in four ways:
//
//   - The commits that a merge has brought are not on the chain, but behind its second parent.
//   - A history skips the merges that stand in place of a fast-forward; see [plumbing.Repository.FindCommit].
//   - A block may hold the commits of several people, which are then named by the hashes of their batches.
//   - A history skips the blocks that have only a network's bookkeeping.

// SubmissionsMessage is the message of the order by which a block admits submitted batches.
const SubmissionsMessage = "Submissions"

// Commit is an entry of a history.
type Commit struct {
	ID      object.Hash // the block, or the batch if the block holds other commits too
	Batch   object.Hash // zero for a commit that its block's order describes
	Author  string
	Message string
	Time    time.Time
}

// Commits returns the entries that a history has for b, newest first. There is at least one.
func (b Block) Commits() []Commit {
	own := Commit{ID: b.ID, Author: b.Producer.Name, Time: b.Time}
	var authored []Commit
	for _, x := range slices.Backward(b.Batches) {
		if !x.IsAutomatic {
			authored = append(authored, Commit{ID: x.ID, Batch: x.ID, Author: x.Author.Name, Message: x.Message, Time: x.Time})
		}
	}
	if len(b.Orders) > 0 {
		own.Author, own.Message = b.Orders[0].Signer.Name, b.Orders[0].Message
	}

	isMerge := len(b.Parents) > 1
	isOnlyCarrier := !isMerge && (own.Message == "" || own.Message == SubmissionsMessage) || b.LacksMerged && b.IsRoutineMerge()
	switch {
	case len(b.Parents) == 0:
		own.Message = "Create the repository"
	case b.Upgrade > 0:
		own.Message = "Upgrade to edition " + words.Number(int64(b.Upgrade))
	case isOnlyCarrier && len(authored) > 0:
		if len(authored) == 1 {
			authored[0].ID = b.ID
		}
		return authored
	case b.LacksMerged:
		return slices.Insert(authored, 0, own)
	case len(b.Orders) == 0 && len(b.Batches) > 0:
		own.Author, own.Message = b.Batches[0].Author.Name, b.Batches[0].Message
	}
	return []Commit{own}
}

// IsRoutineMerge reports whether b only joins two copies of a branch, as sync does, and leaves no conflict.
func (b Block) IsRoutineMerge() bool {
	if len(b.Parents) < 2 || len(b.Orders) == 0 || len(b.Excluded) > 0 || b.Imported.Commit != "" {
		return false
	}
	return plumbing.IsRoutineMessage(b.Orders[0].Message)
}

// isCutOff reports whether a block lies at or before the boundary of a shallow clone.
func isCutOff(ctx context.Context, r *plumbing.Repository, id object.Hash) (bool, error) {
	cuts := r.Boundary()
	if cuts == nil || cuts[id] {
		return cuts != nil, nil
	}
	b, err := r.Loaded().Block(ctx, id)
	if err != nil {
		return false, err
	}
	has, err := r.Loaded().Objects.Has(ctx, b.Header.State)
	return !has, err
}

// CommitsOf returns, for each batch, the hash by which the history of a branch here or of a remote lists it.
// Where none does, that is the batch's own hash.
func (v Service) CommitsOf(ctx context.Context, ids []object.Hash) ([]object.Hash, error) {
	l, err := v.repo.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	heads, err := allHeads(ctx, v.repo)
	if err != nil {
		return nil, err
	}
	commits, err := commitsByBatch(ctx, l, ids, heads...)
	return lists.Map(ids, func(id object.Hash) object.Hash { return commits[id] }), err
}

// commitsByBatch is like FindCommits, and gives the batches that it does not find their own hashes.
func commitsByBatch(ctx context.Context, l *branch.Ledger, ids []object.Hash, heads ...branch.Block) (map[object.Hash]object.Hash, error) {
	batches, commits := map[object.Hash]branch.Batch{}, map[object.Hash]object.Hash{}
	for _, id := range ids {
		commits[id] = id
		if batch, err := l.Batch(ctx, id); err == nil { // a partial clone may lack it
			batches[id] = batch
		}
	}
	found, err := FindCommits(ctx, l, batches, heads...)
	maps.Copy(commits, found)
	return commits, err
}

// CommitsIn returns the commit of each batch in a block, or the batch's own hash if it was picked from
// elsewhere.
func CommitsIn(ctx context.Context, r *plumbing.Repository, b *Block) (map[object.Hash]object.Hash, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	head, err := l.Block(ctx, b.ID)
	if err != nil {
		return nil, err
	}
	return commitsByBatch(ctx, l, lists.Map(b.Batches, func(x Batch) object.Hash { return x.ID }), head)
}

// BlocksIn returns, for each of b.Batches, the block in which its author has committed it, or else b.
func BlocksIn(ctx context.Context, r *plumbing.Repository, b *Block) []object.Hash {
	blocks := slices.Repeat([]object.Hash{b.ID}, len(b.Batches))
	if len(b.Parents) < 2 {
		return blocks
	}
	commits, _ := CommitsIn(ctx, r, b) // b has the batches too
	for i, x := range b.Batches {
		if commit, isFound := commits[x.ID]; isFound && commit != x.ID {
			blocks[i] = commit
		}
	}
	return blocks
}

// ChangeName returns the name by which people know a transaction: its commit, and its number there.
func ChangeName(ctx context.Context, r *plumbing.Repository, tx exchange.TxID) string {
	if commits, err := Of(r).CommitsOf(ctx, []object.Hash{tx.Batch}); err == nil { // commands also take the batch
		tx.Batch = commits[0]
	}
	return tx.String()
}

// FindCommits returns the hash by which the history of heads lists each of the batches. It leaves out those
// that this history does not have.
func FindCommits(
	ctx context.Context, l *branch.Ledger, batches map[object.Hash]branch.Batch, heads ...branch.Block,
) (map[object.Hash]object.Hash, error) {
	open, notBefore := maps.Clone(batches), uint64(math.MaxUint64)
	for _, batch := range batches {
		seen, err := l.Block(ctx, batch.Mark.Block)
		if err != nil { // a pick may have come without it
			notBefore = 0
			break
		}
		notBefore = min(notBefore, seen.TimeMillis)
	}

	found, walk := map[object.Hash]object.Hash{}, frontier{chain: l.Chain}
	for _, head := range heads {
		walk.addHead(head)
	}
	for a := walk.next(); a != nil && len(open) > 0 && a.TimeMillis >= notBefore; a = walk.next() {
		body, err := l.Body(ctx, a.Block)
		if plumbing.IsLacking(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(body.Entries, func(e object.Entry) bool { return open[e.Batch].Batch != nil }) {
			described, err := outlineBody(ctx, l, a.Block, body)
			if err != nil {
				return nil, err
			}
			takeCommits(described, open, found)
		}
		for _, id := range [...]object.Hash{a.Parent, a.Absorbed} {
			if id.IsZero() {
				continue
			}
			if _, err := walk.addParent(ctx, a, id); err != nil {
				return nil, err
			}
		}
	}
	return found, nil
}

// takeCommits adds to found the commits of b for the batches in open, and removes these batches. It skips the
// batches that b has only merged, replayed or dropped.
func takeCommits(b Block, open map[object.Hash]branch.Batch, found map[object.Hash]object.Hash) {
	isPick := !slices.ContainsFunc(b.Orders, func(o Order) bool { return o.Kind != object.OrderPick })

	commits := map[object.Hash]object.Hash{}
	for _, x := range b.Batches {
		if isPick || x.IsAutomatic {
			commits[x.ID] = b.ID
		}
	}
	for _, c := range b.Commits() {
		commits[c.Batch] = c.ID
	}
	for batch, commit := range commits {
		if _, isOpen := open[batch]; isOpen {
			found[batch] = commit
			delete(open, batch)
		}
	}
}
