package statemachine

import (
	"context"
	"time"

	"aergo/consensus/directorytree"
	"aergo/repo"
)

// Repo returns the sandbox's repository. Unlike Execute, its operations do not check whether other delegates
// would accept their changes.
func (s *Sandbox) Repo() *repo.Repo { return repo.Over(s.repo) }

// Tree returns the sandbox's current tree.
func (s *Sandbox) Tree() *directorytree.Tree { return s.at }

// Commit returns the tree of the sandbox's current refs, without validating it.
func (s *Sandbox) Commit(ctx context.Context) (*directorytree.Tree, error) { return s.commit(ctx) }

// SealBatches makes blocks from the mempool, and returns the number of batches in them.
func (s *Sandbox) SealBatches(ctx context.Context, within time.Duration) (uint64, error) {
	return s.sealBatches(ctx, within)
}
