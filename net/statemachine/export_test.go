package statemachine

import (
	"context"
	"time"

	"aergo/consensus/directorytree"
	"aergo/repo"
)

// Repo returns the repository in the sandbox. Unlike Execute its operations do not ask whether other
// delegates would refuse their changes.
func (s *Sandbox) Repo() *repo.Repo { return repo.Over(s.repo) }

// Tree returns the tree that the sandbox stands at.
func (s *Sandbox) Tree() *directorytree.Tree { return s.at }

// Commit returns the tree that the sandbox's refs have come to, checked by nobody.
func (s *Sandbox) Commit(ctx context.Context) (*directorytree.Tree, error) { return s.commit(ctx) }

// SealBatches returns how many batches of the mempool it has made blocks of.
func (s *Sandbox) SealBatches(ctx context.Context, within time.Duration) (uint64, error) {
	return s.sealBatches(ctx, within)
}
