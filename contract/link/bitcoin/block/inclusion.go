package block

import (
	"errors"
	"slices"
)

// maxDepth is the depth of a tree with more transactions than a block has room for.
const maxDepth = 20

// Inclusion proves that a block has a transaction.
//
// The tree hashes leaves and inner nodes alike, so 64 bytes can be read as either. An inner node cannot pass
// for a transaction here, since none of that size is taken. A transaction of that size cannot pass for an
// inner node with a forged one below it, since the coinbase shows how deep the leaves lie.
type Inclusion struct {
	Position int // of the transaction in its block, from 0
	Wanted   Branch
	Coinbase Branch
}

// Branch is a transaction, and the hashes beside its way to the root, the lowest first.
type Branch struct {
	Transaction []byte
	Beside      []Hash
}

// Include returns the proof for the transaction at a position among all those of a block.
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

// Check returns the transaction that a proof shows to be below a root.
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

// computeRoot returns the root that a leaf leads to, and false if no leaf can have the position.
func (b Branch) computeRoot(h Hash, position int) (Hash, bool) {
	if len(b.Beside) > maxDepth || position>>len(b.Beside) != 0 {
		return h, false
	}

	for _, other := range b.Beside {
		switch {
		case position%2 == 0:
			h = parentOf(h, other)
		case other == h: // the copy that fills an odd level, by which one transaction would have two positions
			return h, false
		default:
			h = parentOf(other, h)
		}
		position /= 2
	}
	return h, true
}
