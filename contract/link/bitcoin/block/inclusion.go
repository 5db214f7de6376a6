package block

import (
	"errors"
	"slices"
)

// maxDepth is the depth of a tree with more transactions than a block has room for.
const maxDepth = 20

// Inclusion proves that a block contains a transaction.
//
// The tree hashes leaves and inner nodes alike, so 64 bytes can be read as either. An inner node cannot pass
// for a transaction here, since 64-byte transactions are rejected. A 64-byte transaction cannot pass for an
// inner node with a forged transaction below it, since the coinbase's branch fixes the depth of the leaves.
type Inclusion struct {
	Position int // 0-based index of the transaction in its block
	Wanted   Branch
	Coinbase Branch
}

// Branch is a transaction with the sibling hashes on its path to the root, lowest first.
type Branch struct {
	Transaction []byte
	Beside      []Hash
}

// Include returns the proof for all[position], where all is the transactions of a block.
func Include(all []Transaction, position int) Inclusion {
	return Inclusion{Position: position, Wanted: branchOf(all, position), Coinbase: branchOf(all, 0)}
}

func branchOf(all []Transaction, position int) Branch {
	b := Branch{Transaction: all[position].Bytes}
	level := make([]Hash, 0, len(all)+1)
	for _, t := range all {
		level = append(level, t.ID())
	}

	for ; len(level) > 1; position /= 2 {
		if len(level)%2 == 1 {
			level = append(level, level[len(level)-1])
		}
		b.Beside = append(b.Beside, level[position^1])
		for i := range len(level) / 2 {
			level[i] = parentOf(level[2*i], level[2*i+1])
		}
		level = level[:len(level)/2]
	}
	return b
}

func parentOf(left, right Hash) Hash { return Sum(slices.Concat(left[:], right[:])) }

// Check verifies the proof against a block's Merkle root, and returns the proven transaction.
func (p Inclusion) Check(root Hash) (Transaction, error) {
	coinbase, err := p.Coinbase.check(root, 0)
	if err != nil {
		return Transaction{}, err
	}
	if !coinbase.IsCoinbase || len(p.Wanted.Beside) != len(p.Coinbase.Beside) {
		return Transaction{}, errors.New("the transaction does not lie as deep in the tree as the coinbase")
	}
	return p.Wanted.check(root, p.Position)
}

func (b Branch) check(root Hash, position int) (Transaction, error) {
	t, err := ParseTransaction(b.Transaction)
	if err != nil {
		return t, err
	}
	if len(t.Bytes) == 2*len(root) {
		return Transaction{}, errors.New("a transaction of 64 bytes cannot be told from a node of the tree")
	}

	reached, ok := b.computeRoot(t.ID(), position)
	if !ok || reached != root {
		return Transaction{}, errors.New("the block does not have the transaction at that position")
	}
	return t, nil
}

// computeRoot returns the Merkle root that the inclusion proof b yields for the leaf h at position, and false
// if the position is invalid.
func (b Branch) computeRoot(h Hash, position int) (Hash, bool) {
	if len(b.Beside) > maxDepth || position>>len(b.Beside) != 0 {
		return h, false
	}

	for _, other := range b.Beside {
		switch {
		case position%2 == 0:
			h = parentOf(h, other)
		case other == h: // this copy pads an odd level, and would give a transaction two positions
			return h, false
		default:
			h = parentOf(other, h)
		}
		position /= 2
	}
	return h, true
}
