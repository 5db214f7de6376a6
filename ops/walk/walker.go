package walk

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/repo/object"
	"aergo/repo/state"
)

// Walker visits all objects that are reachable from blocks. It reports an object only after all objects that
// it refers to, so a caller that stores objects as they are reported never has a dangling reference. It reads
// headers, bodies, batches and inner nodes of trees, and does not descend below known objects.
//
// Its memory grows with the number of blocks on its stack, and not otherwise with the history.
type Walker struct {
	From exchange.Source
	// Known reports whether the walk can skip an object, because it has already been passed to Found or is
	// not needed.
	Known func(ctx context.Context, h object.Hash) (bool, error)
	// Found is called for each unknown object. Known must report true for the object afterwards.
	Found func(ctx context.Context, kind object.Kind, h object.Hash) error
	// Fault is called with each error. The walk continues if it returns nil. If Fault is nil, the first error
	// ends the walk.
	Fault func(err error) error

	// Boundary is the boundary of a shallow clone, or nil for a complete history. See Range.
	Boundary map[object.Hash]bool
	// Rows holds the key spans of a filtered clone, or nil for a clone of all tables. A filtered clone has
	// neither the transactions of batches nor the transaction trees and receipts of blocks.
	Rows []state.Span
	// HeadersOnly restricts the walk to the headers of blocks. Directory blocks are still visited in full,
	// with all of their rows.
	HeadersOnly bool
	// Rebuilt skips the states and verdict trees of blocks, because executing the blocks recreates them. It
	// does not apply to Directory blocks.
	Rebuilt bool

	File      func(ref object.FileRef) // called for each file met, perhaps several times; may be nil
	Value     func(h object.Hash)      // called after each object of a long value is found; may be nil
	scansRows bool                     // find long values by scanning rows, since their batches may not be in the walk

	found map[object.Hash]bool // the blocks that visitShallowBlocks has finished
}

// Chain returns a Chain that reads blocks from the walker's source.
func (w *Walker) Chain() branch.Chain { return branch.Chain{Objects: SourceReader{w.From}} }

// handleFault passes err to w.Fault, and returns the error that ends the walk, or nil to continue.
func (w *Walker) handleFault(err error) error {
	if err == nil || w.Fault == nil {
		return err
	}
	return w.Fault(err)
}

// visit is a block on the stack of a depth-first walk.
type visit struct {
	id       object.Hash
	expanded bool // the blocks that it refers to are on the stack above it, or done
}

// Blocks visits all objects that are reachable from heads, as far back as the boundary of a shallow clone.
// Ancestors are reported before their descendants.
func (w *Walker) Blocks(ctx context.Context, heads ...object.Hash) error {
	if w.Boundary == nil {
		return w.visitAllBlocks(ctx, heads...)
	}
	return w.visitShallowBlocks(ctx, heads...)
}

// BlocksNewestFirst is like Blocks, but does not stop at the boundary of a shallow clone, and may report an
// object before the objects that it refers to. It reads each block once instead of twice, and so decompresses
// half as much of a long history.
func (w *Walker) BlocksNewestFirst(ctx context.Context, heads ...object.Hash) error {
	for stack := slices.Clone(heads); len(stack) > 0; {
		if err := ctx.Err(); err != nil {
			return err
		}
		id := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		known, err := w.Known(ctx, id)
		if err != nil {
			return err
		}
		if known {
			continue
		}

		links, err := w.links(ctx, id)
		if err == nil {
			err = w.visitBlock(ctx, id)
		}
		if err := w.handleFault(err); err != nil {
			return err
		}
		stack = append(stack, links...)
	}
	return nil
}

// visitAllBlocks implements Blocks for a history without a boundary.
func (w *Walker) visitAllBlocks(ctx context.Context, heads ...object.Hash) error {
	var stack []visit
	for _, head := range heads {
		stack = append(stack[:0], visit{id: head})
		for len(stack) > 0 {
			if err := ctx.Err(); err != nil {
				return err
			}
			top := &stack[len(stack)-1]
			known, err := w.Known(ctx, top.id)
			if err != nil {
				return err
			}
			if known || top.expanded {
				if !known {
					err = w.visitBlock(ctx, top.id)
				}
				stack = stack[:len(stack)-1]
				if err != nil {
					return err
				}
				continue
			}
			top.expanded = true
			links, err := w.links(ctx, top.id)
			if err != nil && w.Fault == nil {
				return err
			} // with a Fault, visitBlock hits the same error and reports it
			for _, id := range links {
				stack = append(stack, visit{id: id})
			}
		}
	}
	return nil
}

// links returns the unknown blocks to which a block refers: its parent, its merged head, its Directory, and
// the blocks that its orders, batches and exclusions name. On error it also returns the links that it could
// read.
func (w *Walker) links(ctx context.Context, id object.Hash) ([]object.Hash, error) {
	chain := w.Chain()
	b, err := chain.Block(ctx, id)
	if err != nil {
		return nil, err
	}
	links := linkedBlocks{w: w, ctx: ctx, seen: map[object.Hash]bool{{}: true, id: true}}
	if !w.HeadersOnly || b.Branch.IsZero() {
		var body *object.Body
		if body, err = chain.Body(ctx, b); err == nil {
			links.addBody(chain, body)
			err = links.err
		}
	}
	// The parent comes last, so that it is walked first: this block shares most nodes of its trees with
	// the parent.
	links.err = nil
	links.add(b.Absorbed)
	links.add(b.Directory)
	links.add(b.Parent)
	if err = errors.Join(err, links.err); err != nil {
		err = fmt.Errorf("commit %s: %w", id.Short(), err)
	}
	return links.list, err
}

// linkedBlocks collects the unknown blocks to which a block refers, without duplicates.
type linkedBlocks struct {
	w    *Walker
	ctx  context.Context
	seen map[object.Hash]bool
	list []object.Hash
	err  error
}

func (l *linkedBlocks) addBody(chain branch.Chain, body *object.Body) {
	for _, o := range body.Orders {
		l.addOrder(chain, o)
	}
	for i := range body.Entries {
		e := &body.Entries[i]
		l.addBatch(chain, e.Batch)
		for j := range e.Excluded {
			l.add(e.Excluded[j].Block)
		}
	}
}

func (l *linkedBlocks) add(id object.Hash) {
	if l.isNew(id) {
		l.list = append(l.list, id)
	}
}

// isNew reports whether the object id is new: the walker's Known function does not know it, and it has not
// been seen before in this block.
func (l *linkedBlocks) isNew(id object.Hash) bool {
	if l.err != nil || l.seen[id] {
		return false
	}
	l.seen[id] = true
	known, err := l.w.Known(l.ctx, id)
	l.err = err
	return err == nil && !known
}

func (l *linkedBlocks) addBatch(chain branch.Chain, id object.Hash) {
	if !l.isNew(id) {
		return
	}
	b, err := chain.Batch(l.ctx, id)
	if l.err = err; err == nil {
		l.add(b.Mark.Block)
	}
}

func (l *linkedBlocks) addOrder(chain branch.Chain, id object.Hash) {
	if !l.isNew(id) {
		return
	}
	o, err := chain.Order(l.ctx, id)
	if l.err = err; err != nil {
		return
	}
	l.add(o.Mark.Block)
	l.add(o.Source)
	for _, item := range o.Items {
		l.addBatch(chain, item.Batch)
	}
}

// visitBlock visits the objects of one block. The blocks to which it refers must already have been visited.
func (w *Walker) visitBlock(ctx context.Context, id object.Hash) error {
	chain := w.Chain()
	b, err := chain.Block(ctx, id)
	if err != nil {
		return w.handleFault(err)
	}
	in := func(err error) error { return w.handleFault(WithBlock(b, err)) }
	of := w
	if b.Branch.IsZero() { // every repository has Directory blocks in full
		all := *w
		all.HeadersOnly, all.Rebuilt, all.Rows = false, false, nil
		of = &all
	}
	if !of.HeadersOnly {
		if !of.Rebuilt {
			if err := in(of.States(ctx, b)); err != nil {
				return err
			}
		}
		if err := in(of.visitContents(ctx, chain, b)); err != nil {
			return err
		}
	}
	return in(w.Leaf(ctx, object.KindHeader, id))
}

// States visits the nodes of a block's state and verdict tree.
func (w *Walker) States(ctx context.Context, b branch.Block) error {
	if err := w.State(ctx, b.Header.State); err != nil {
		return err
	}
	return w.visitTree(ctx, b.Header.Account)
}

// State visits the nodes of a state. If w.Rows is set, it visits only the nodes that hold these rows.
func (w *Walker) State(ctx context.Context, root object.Hash) error {
	if w.Rows != nil {
		return w.visitWithin(ctx, root, w.Rows)
	}
	if w.scansRows {
		return w.visitTreeWith(ctx, root, w.visitRowLeaf)
	}
	return w.visitTree(ctx, root)
}

// visitWithin visits any node of a state, with the nodes below it that hold the keys of spans. Unlike
// visitTree, it accepts a node with one child, which cannot be a root.
func (w *Walker) visitWithin(ctx context.Context, node object.Hash, spans []state.Span) error {
	if known, err := w.Known(ctx, node); err != nil || known {
		return err
	}
	data, err := w.From.Get(ctx, node)
	if err != nil {
		return err
	}
	level, children, err := state.ChildrenWithin(data, spans)
	if err != nil {
		return fmt.Errorf("tree node %s: %w", node.Short(), nodeFault(err))
	}
	if level == 0 {
		return w.visitRowLeaf(ctx, node)
	}

	for _, child := range children {
		if level == 1 {
			err = w.visitRowLeaf(ctx, child)
		} else {
			err = w.visitWithin(ctx, child, spans)
		}
		if err != nil {
			return err
		}
	}
	return w.Found(ctx, object.KindStateNode, node)
}

// visitStateLeaf visits a leaf node of a state tree, without scanning its rows for long values.
func (w *Walker) visitStateLeaf(ctx context.Context, h object.Hash) error {
	return w.Found(ctx, object.KindStateNode, h)
}

// visitContents visits the transaction tree, the receipts, the access lists, the orders and the batches of a
// block, and then its body.
func (w *Walker) visitContents(ctx context.Context, chain branch.Chain, b branch.Block) error {
	if w.Rows == nil {
		for _, part := range b.Records() {
			if err := w.visitLargeRecord(ctx, part); err != nil {
				return err
			}
		}
	}
	return w.visitBody(ctx, chain, b)
}

// visitBody visits the orders and the batches of a block, and then its body.
func (w *Walker) visitBody(ctx context.Context, chain branch.Chain, b branch.Block) error {
	body, err := chain.Body(ctx, b)
	if err != nil {
		return err
	}
	for _, id := range body.Orders {
		if err := w.visitOrder(ctx, chain, id); err != nil {
			return err
		}
	}
	for i := range body.Entries {
		if err := w.visitBatch(ctx, chain, body.Entries[i].Batch); err != nil {
			return err
		}
	}
	return w.visitLargeRecord(ctx, b.Entries)
}

func (w *Walker) visitOrder(ctx context.Context, chain branch.Chain, id object.Hash) error {
	if known, err := w.Known(ctx, id); err != nil || known {
		return err
	}
	o, err := chain.Order(ctx, id)
	if err != nil {
		return err
	}
	for _, item := range o.Items {
		if err := w.visitBatch(ctx, chain, item.Batch); err != nil {
			return err
		}
	}
	return w.Found(ctx, object.KindOrder, id)
}

func (w *Walker) visitBatch(ctx context.Context, chain branch.Chain, id object.Hash) error {
	if known, err := w.Known(ctx, id); err != nil || known {
		return err
	}
	b, err := chain.Batch(ctx, id)
	if err != nil {
		return err
	}
	for _, chunk := range b.Chunks {
		if w.Rows != nil {
			break
		}
		if err := w.visitChunk(ctx, chunk.Hash, b.NamesValues()); err != nil {
			return err
		}
	}
	return w.Found(ctx, object.KindBatch, id)
}

// Leaf visits an object that refers to no other object.
func (w *Walker) Leaf(ctx context.Context, kind object.Kind, h object.Hash) error {
	if known, err := w.Known(ctx, h); err != nil || known {
		return err
	}
	return w.Found(ctx, kind, h)
}

// visitLargeRecord visits a record that may be stored in pieces, and its pieces.
func (w *Walker) visitLargeRecord(ctx context.Context, h object.Hash) error {
	if known, err := w.Known(ctx, h); err != nil || known {
		return err
	}
	data, err := w.From.Get(ctx, h)
	if err != nil {
		return err
	}
	kind, err := object.KindOf(data)
	if err != nil {
		return fmt.Errorf("object %s: %w", h.Short(), branch.FaultPieces.Of(err))
	}
	if kind == object.KindBlob {
		pieces, err := object.BlobLeaves(data)
		if err != nil {
			return fmt.Errorf("object %s: %w", h.Short(), branch.FaultPieces.Of(err))
		}
		for _, piece := range pieces {
			if err := w.Leaf(ctx, object.KindBlob, piece); err != nil {
				return err
			}
		}
	}
	return w.Found(ctx, kind, h)
}

// nodeFault wraps an error about a corrupt tree node in branch.FaultNode. It returns other errors unchanged.
func nodeFault(err error) error {
	if errors.Is(err, state.ErrCorrupt) {
		return branch.FaultNode.Of(err)
	}
	return err
}

// visitTree visits the unknown nodes of a state or a verdict tree.
func (w *Walker) visitTree(ctx context.Context, root object.Hash) error {
	return w.visitTreeWith(ctx, root, w.visitStateLeaf)
}

// visitTreeWith is like visitTree, but calls leaf to visit each leaf.
func (w *Walker) visitTreeWith(ctx context.Context, root object.Hash, leaf func(context.Context, object.Hash) error) error {
	if known, err := w.Known(ctx, root); err != nil || known {
		return err
	}
	// Tree.Walk yields parents first, so a node waits on this stack until all nodes below it have been
	// reported.
	type openNode struct {
		h     object.Hash
		level int
	}
	var open []openNode
	flushLevel := func(level int) error {
		for len(open) > 0 && open[len(open)-1].level <= level {
			if err := w.Found(ctx, object.KindStateNode, open[len(open)-1].h); err != nil {
				return err
			}
			open = open[:len(open)-1]
		}
		return nil
	}
	top := 0
	err := state.New(w.From, root).Walk(ctx, func(h object.Hash, level int) (bool, error) {
		top = max(top, level)
		if err := flushLevel(level); err != nil {
			return false, err
		}
		known, err := w.Known(ctx, h)
		switch {
		case err != nil || known:
			return false, err
		case level == 0:
			return false, leaf(ctx, h)
		}
		open = append(open, openNode{h, level})
		return true, nil
	})
	if err != nil {
		return nodeFault(err)
	}
	return flushLevel(top)
}
