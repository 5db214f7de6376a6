package dtt

import (
	"bytes"
	"context"
	"errors"
	"fmt"
)

// ErrCheckpoint is wrapped when a cut of the tree claims that its first half produces certain values, and
// execution contradicts the claim or cannot verify it.
var ErrCheckpoint = errors.New("checkpoint does not match execution")

// CheckpointError reports that an intermediate value stated in a transaction tree (a [Claim]) is wrong: the
// transactions before Position leave a different value in Unit.
type CheckpointError struct {
	Position int // position of the first transaction after the cut
	Unit     Unit
}

func (e *CheckpointError) Error() string {
	return fmt.Sprintf("cut before transaction %d: the claimed value of unit %d is wrong", e.Position, e.Unit)
}

// Unwrap returns ErrCheckpoint.
func (e *CheckpointError) Unwrap() error { return ErrCheckpoint }

// Space identifies a version of the values of all units of state. Space 0 holds the real values, before and
// after a run. The right half of each [Cut] runs in a space of its own. That space has private values for the
// units that the cut states in advance (see [Claim]), and shares all other units with the enclosing space.
type Space uint32

// Checkpointer executes the transactions of a tree that has Cut nodes. The right half of a Cut starts early,
// from values that are stated in advance (see [Claim]), and runs in its own version of the state, a [Space].
// The workers of a pool call the methods concurrently, for different leaves and for different spaces.
//
// A transaction that accesses a piece of state ([Unit]) in space s must use the copy of the unit that Install
// made in s, or else the copy in the nearest enclosing space, down to space 0. If the tree has been checked,
// no call of Install, Snapshot or Adopt is concurrent with any access to the values that the call concerns,
// not even with an addition (delta).
type Checkpointer interface {
	// RunLeaf runs the transactions of one leaf, as a [LeafFunc] does, but makes them access the copies of
	// values in the [Space] s.
	RunLeaf(ctx context.Context, worker int, s Space, first, count int) error
	// Install creates in the [Space] s a copy of each [Unit] in claims, with the claimed value. It is called
	// before anything runs in s, and must fail if a value is invalid.
	Install(s, outer Space, claims []Claim) error
	// Snapshot appends to b the value of u in the [Space] s, encoded as in a [Claim]. Equal values must give
	// equal bytes.
	Snapshot(b []byte, s Space, u Unit) ([]byte, error)
	// Adopt moves the copies that Install made in the [Space] s to the enclosing space, outer. Nothing runs
	// in s afterwards.
	Adopt(s, outer Space, claims []Claim) error
}

// RunCheckpoints is like Run, for a tree with cuts (see [Halves]). The tree must have passed Check.
//
// The two halves of a cut run concurrently. The right half starts from the claims, the values that the left
// half is expected to produce, and keeps its copies of them in its own [Space]. When both halves are done,
// the values that the left half produced are compared with the claims. If they match, the right half started
// from the values that a serial run would have given it, and its results are adopted. If not, the error is a
// *CheckpointError, which takes precedence over any error after the cut, as in a serial run. After any error
// the executor's values are undefined.
//
// For example, let 100 transfers each take 1 from an account that holds 500. A cut after the first 50 claims
// the balance 450. One worker runs from 500 to 450, which confirms the claim, while another runs from 450 to
// 400.
//
// With a single worker all transactions run in order in Space 0, and each cut's claims are compared when the
// run reaches the cut.
func (p *Pool) RunCheckpoints(ctx context.Context, t Tree, x Checkpointer) error {
	return p.start(ctx, job{tree: t, checkpoints: x})
}

// Record runs t and returns it with the claims of its cuts filled in. A cut is a node whose right half can
// start early, from claimed values that its left half will produce. Unlike RunCheckpoints, Record runs the
// right half only after the left half, and ignores the values that t already claims. A proposer uses it to
// make the checkpoints of a new block.
func (p *Pool) Record(ctx context.Context, t Tree, x Checkpointer) (Tree, error) {
	filled := Tree{nodes: t.nodes, cuts: make([]cut, len(t.cuts))}
	for i := range t.cuts {
		filled.cuts[i] = cut{t.cuts[i].node, append([]Claim(nil), t.cuts[i].claims...)}
	}
	if err := p.start(ctx, job{tree: filled, checkpoints: x, record: true}); err != nil {
		return Tree{}, err
	}
	return filled, nil
}

// job describes one execution of a transaction tree. Exactly one of the fields leaf and checkpoints is set.
type job struct {
	tree        Tree
	leaf        LeafFunc
	checkpoints Checkpointer
	record      bool
}

// runLeaf runs the transactions of leaf n.
func (j *job) runLeaf(ctx context.Context, worker int, s Space, n *node) error {
	first, count := int(n.first), int(n.count)
	return catchPanic(first, count, func() error {
		if j.leaf != nil {
			return j.leaf(ctx, worker, first, count)
		}
		return j.checkpoints.RunLeaf(ctx, worker, s, first, count)
	})
}

// checkClaims compares the values that the cut with the given number states in advance (see [Halves]) with
// the actual values in s. If j.record is set, it instead stores the actual values in the cut. The cut's left
// half must have finished running.
func (j *job) checkClaims(number int, s Space) error {
	c := &j.tree.cuts[number]
	right := &j.tree.nodes[j.tree.right(c)]
	return catchPanic(int(right.first), int(right.count), func() error {
		var value []byte
		for i := range c.claims {
			claim := &c.claims[i]
			got, err := j.checkpoints.Snapshot(value[:0], s, claim.Unit)
			switch {
			case err != nil:
				return fmt.Errorf("value of unit %d at transaction %d: %w", claim.Unit, right.first, err)
			case j.record && len(got) > MaxClaimBytes:
				return fmt.Errorf("value of unit %d at transaction %d: %w: %d bytes", claim.Unit, right.first, ErrCheckpoint, len(got))
			case j.record:
				claim.Value = bytes.Clone(got)
			case !bytes.Equal(got, claim.Value):
				return &CheckpointError{Position: int(right.first), Unit: claim.Unit}
			}
			value = got
		}
		return nil
	})
}

// install sets up the [Space] in which the right half of a [Cut] node runs, with the values that the node
// states in advance.
func (j *job) install(number int, outer Space) error {
	c := &j.tree.cuts[number]
	right := &j.tree.nodes[j.tree.right(c)]
	return catchPanic(int(right.first), int(right.count), func() error {
		if err := j.checkpoints.Install(Space(number+1), outer, c.claims); err != nil {
			return fmt.Errorf("cut before transaction %d: %w: %w", right.first, ErrCheckpoint, err)
		}
		return nil
	})
}

// adopt moves the values that the right half of a [Cut] node has produced from that half's own [Space] to the
// enclosing space, outer.
func (j *job) adopt(number int, outer Space) error {
	c := &j.tree.cuts[number]
	right := &j.tree.nodes[j.tree.right(c)]
	return catchPanic(int(right.first), int(right.count), func() error {
		return j.checkpoints.Adopt(Space(number+1), outer, c.claims)
	})
}
