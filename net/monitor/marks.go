package monitor

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/ops/access"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
)

// foreignMarkTime is how long a writer stays in a [markTally] after their last submission that was signed on
// a commit which this node lacks.
const foreignMarkTime = time.Minute

// markTally holds the writers whose latest submission had a foreign mark: it was signed on a commit that this
// node does not have. If most writers know commits that the node lacks, the node is probably on a fork.
//
// Anyone can invent a mark, so the tally counts people and not batches. A person counts once however much
// they send, and only if the Directory lets them write. They must also send the batch themselves: a reader
// could otherwise replay the batches that writers have signed in another copy of the repository.
//
// It is safe for concurrent use.
type markTally struct {
	mu     sync.Mutex
	latest map[string]foreignMark // by the writer's name
}

type foreignMark struct {
	block  object.Hash
	seenAt time.Time
}

// ObserveSubmission checks whether a submission suggests that the node is on a fork. sender is the
// authenticated key of the client that sent it.
func (m *Monitor) ObserveSubmission(ctx context.Context, r *repo.Repo, sender key.Public, s repo.Submission, wasRefused bool) {
	if wasRefused || !m.marks.isEmpty() {
		m.marks.observe(ctx, r, sender, s, time.Now())
	}
}

func (t *markTally) isEmpty() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.latest) == 0
}

// observe adds the sender of a submission to the tally if the submission was signed on a commit that this
// node lacks, and otherwise removes them. A submission that cannot be judged changes nothing.
func (t *markTally) observe(ctx context.Context, r *repo.Repo, sender key.Public, s repo.Submission, now time.Time) {
	batch, err := object.DecodeBatch(s.Batch)
	if err != nil || key.Public(batch.Author.Key) != sender {
		return
	}
	l, err := r.Inside().Ledger(ctx)
	if err != nil || batch.Lineage != l.Directory.Lineage {
		return
	}
	name := writerName(l.Directory, batch.Author.Key, now)
	if name == "" {
		return
	}
	isForeign := lacksBlock(ctx, l, batch.Mark.Block)
	if isForeign && !coversHeight(ctx, r, l, s, batch.Mark.Height) {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if !isForeign {
		delete(t.latest, name)
		return
	}
	lists.Put(&t.latest, name, foreignMark{block: batch.Mark.Block, seenAt: now})
}

// count returns the sorted names of the writers whose latest submission was signed on a block that this node
// lacks, and the number of all writers. It returns nothing if t holds no such writer. It first drops from t
// the entries that have expired, whose block has arrived, or whose writer lost access.
func (t *markTally) count(ctx context.Context, r *repo.Repo, now time.Time) (names []string, writers int) {
	if t.isEmpty() {
		return nil, 0
	}
	l, err := r.Inside().Ledger(ctx)
	if err != nil {
		return nil, 0
	}
	all := writerNames(l.Directory, now)

	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.latest, func(name string, mark foreignMark) bool {
		return now.Sub(mark.seenAt) >= foreignMarkTime || !all[name] || !lacksBlock(ctx, l, mark.block)
	})
	return slices.Sorted(maps.Keys(t.latest)), len(all)
}

func lacksBlock(ctx context.Context, l *branch.Ledger, id object.Hash) bool {
	_, err := l.Block(ctx, id)
	return errors.Is(err, store.ErrNotFound)
}

// coversHeight reports whether the node's history of a submission's branch reaches back to a height. A node
// that has joined from a snapshot or pruned its history lacks older commits without being on a fork.
func coversHeight(ctx context.Context, r *repo.Repo, l *branch.Ledger, s repo.Submission, height uint64) bool {
	b, head, err := mempool.SealingHead(ctx, r.Inside(), l, s.Branch)
	if err != nil || b.Name == "" {
		return false
	}
	_, err = l.AtHeight(ctx, head, min(height, head.Height))
	return err == nil
}

// writerName returns the name of the identity that has the key k, if it may write on all branches, and
// otherwise "". A key without an identity has no name, even if everybody may write.
func writerName(d *directory.Directory, k directory.Key, now time.Time) string {
	at := uint64(now.UnixMilli())
	if who := d.Member(k, at); who != nil && access.Allows(d, k, access.Write, access.AllBranches, at) {
		return who.Name
	}
	return ""
}

// writerNames returns the set of the identities that may write on all branches.
func writerNames(d *directory.Directory, now time.Time) map[string]bool {
	names := map[string]bool{writerName(d, d.Owner.Key, now): true}
	for _, who := range d.Identities() {
		if name := writerName(d, who.Key, now); name != "" {
			names[name] = true
		}
	}
	return names
}
