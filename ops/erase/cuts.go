package erase

import (
	"context"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// dropCutsOf calls dropCuts for a block. Releases before edition 4 would refuse such an erasure.
func (d *redaction) dropCutsOf(ctx context.Context, b branch.Block) error {
	edition, err := branch.EditionOf(b)
	if err != nil {
		return err
	}
	if !editions.Of(edition).ErasableCuts {
		return nil
	}
	return d.dropCuts(ctx, b.Header.Tree)
}

// dropCuts replaces a transaction tree that has cuts, since these hold copies of rows.
func (d *redaction) dropCuts(ctx context.Context, h object.Hash) error {
	if d.replaced[h] {
		return nil
	}
	tree, err := d.ledger.Tree(ctx, branch.Block{Header: &object.Header{Tree: h}})
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	if tree.Cuts() == 0 {
		return nil
	}
	by, data := erasure.NoTree()
	d.replaced[h] = true
	d.out.Record.Chunks = append(d.out.Record.Chunks, erasure.Replacement{Object: h, By: by})
	return d.writer.Put(object.KindTree, by, data)
}
