package dtt

import (
	"bytes"
	"context"
	"errors"
	"fmt"
)

// ErrCheckpoint is wrapped when the claim of a cut is false, or cannot be verified.
var ErrCheckpoint = errors.New("checkpoint does not match execution")

// CheckpointError reports a false claim: the transactions before Position leave a different value in Unit.
type CheckpointError struct {
	Position int // position of the first transaction after the cut
	Unit     Unit
}

func (e *CheckpointError) Error() string {
	return fmt.Sprintf("cut before transaction %d: the claimed value of unit %d is wrong", e.Position, e.Unit)
}

// Unwrap returns ErrCheckpoint.
func (e *CheckpointError) Unwrap() error { return ErrCheckpoint }

// Space identifies a version of the units' values. Space 0 holds the real values, before and after a run. The
// right half of each cut runs in a space of its own, which overrides the claimed units and shares all other
// units with the enclosing space.
type Space uint32

// Checkpointer executes the transactions of a tree with cuts. The workers of a pool call its methods
// concurrently, for different spaces and leaves.
//
// An access in space s must use the copy of the unit that Install made there, or else the copy in the nearest
// enclosing space, down to space 0. In a checked tree, no call of Install, Snapshot or Adopt is concurrent
// with an access of the values it concerns, not even a delta.
type Checkpointer interface {
	// RunLeaf is like a LeafFunc that runs in space s.
	RunLeaf(ctx context.Context, worker int, s Space, first, count int) error
	// Install creates the copies of the claimed units in s, with the claimed values. It is called before
	// anything runs in s, and must fail if a value is invalid.
	Install(s, outer Space, claims []Claim) error
	// Snapshot appends to b the value of u in s, encoded as in a claim. Equal values must give equal bytes.
	Snapshot(b []byte, s Space, u Unit) ([]byte, error)
	// Adopt moves the copies in s to the outer space. Nothing runs in s afterwards.
	Adopt(s, outer Space, claims []Claim) error
}

// RunCheckpoints is like Run for a tree with cuts, which must have passed Check.
//
// The halves of a cut run concurrently, the right half in its own space. When both are done, the values that
// the left half produced are compared with the claims. If they match, the right half started from the values
// that a serial run would have given it, and its results are adopted. If not, the error is a
// *CheckpointError, which takes precedence over any error after the cut, as in a serial run. After any error
// the executor's values are undefined.
//
// For example, let 100 transfers each take 1 from an account that holds 500. A cut after the first 50 claims
// the balance 450. One worker runs from 500 to 450, which confirms the claim, while another runs from 450 to
// 400.
//
// With a single worker all leaves run in space 0, and claims are compared on the way.
func (p *Pool) RunCheckpoints(ctx context.Context, t Tree, x Checkpointer) error {
	return p.start(ctx, job{tree: t, checkpoints: x})
}

// Record computes the values that the cuts of t must claim, and returns the tree with them filled in. Unlike
// RunCheckpoints, it runs the right half of a cut only after the left half, and ignores the values in t. A
// proposer uses it to make the checkpoints of a new block.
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

// spaces returns the [Space] in which each node runs, or nil if the tree has no cuts.
func (t Tree) spaces() []Space {
	if len(t.cuts) == 0 {
		return nil
	}
	spaces := make([]Space, len(t.nodes))
	for i, cuts := uint32(0), 0; i < uint32(len(t.nodes)); i++ {
		n := &t.nodes[i]
		if n.kind == Leaf {
			continue
		}
		for c := i + 1; c < n.end; c = t.nodes[c].end {
			spaces[c] = spaces[i]
		}
		if n.kind == Cut {
			cuts++
			spaces[t.nodes[i+1].end] = Space(cuts)
		}
	}
	return spaces
}

// job describes a run. Exactly one of leaf and checkpoints is set.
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

// checkClaims compares the claims of a cut with the values in s, or fills them in when recording. The left
// half must be done.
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

// install prepares the space of the right half of a cut.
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

// adopt moves the values that the right half of a cut has produced in its own [Space] to the space outer.
func (j *job) adopt(number int, outer Space) error {
	c := &j.tree.cuts[number]
	right := &j.tree.nodes[j.tree.right(c)]
	return catchPanic(int(right.first), int(right.count), func() error {
		return j.checkpoints.Adopt(Space(number+1), outer, c.claims)
	})
}
