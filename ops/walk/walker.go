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

// Walker finds all objects that blocks lead to. It reports an object after all objects to which that one
// refers: so a caller that stores the objects as they are found never has one whose references dangle. It
// reads headers, bodies, batches and inner nodes of trees, and does not look below objects that are known.
//
// Its memory grows with the number of blocks that it has to put aside, and not otherwise with the history.
type Walker struct {
	From exchange.Source
	// Known reports whether an object was found before, or need not be found.
	Known func(ctx context.Context, h object.Hash) (bool, error)
	// Found is called for each object that is not known, which is known afterwards.
	Found func(ctx context.Context, kind object.Kind, h object.Hash) error
	// Fault is called with each error. The walk goes on if it returns nil. If Fault is nil, the first
	// error ends the walk.
	Fault func(err error) error

	// Boundary is that of a shallow clone, nil if there is none. See Range.
	Boundary map[object.Hash]bool
	// Rows are the keys of a filtered clone, nil for a clone of all tables. A filtered clone has neither
	// the transactions of batches nor the trees and receipts of blocks.
	Rows []state.Span
	// HeadersOnly restricts the walk to the headers of blocks. Blocks of Directories are found whole
	// all the same, with all of their rows.
	HeadersOnly bool
	// Rebuilt leaves out the states and accounts of blocks, except those of Directories: executing the
	// blocks makes them.
	Rebuilt bool

	File  func(ref object.FileRef) error // called for each file met, perhaps several times; may be nil
	Value func(h object.Hash)            // called after each object of a long value is found; may be nil
	scan  bool                           // finds long values by the rows that hold them: their batches may not be part of the walk

	found map[object.Hash]bool // the blocks that visitShallowBlocks is done with
}

// Chain reads blocks from the walker's source.
func (w *Walker) Chain() branch.Chain { return branch.Chain{Objects: sourceReader{w.From}} }

// handleFault returns the error that ends the walk, nil if the walk goes on.
func (w *Walker) handleFault(err error) error {
	if err == nil || w.Fault == nil {
		return err
	}
	return w.Fault(err)
}

// visit is a block on the stack of a walk that goes depth first.
type visit struct {
	id       object.Hash
	expanded bool // the blocks that it refers to are on the stack above it, or done
}

// Blocks finds all objects that the heads lead to, as far back as the boundary of a
// shallow clone. Ancestors are found before their descendants.
func (w *Walker) Blocks(ctx context.Context, heads ...object.Hash) error {
	if w.Boundary == nil {
		return w.visitAllBlocks(ctx, heads...)
	}
	return w.visitShallowBlocks(ctx, heads...)
}

// BlocksNewestFirst is Blocks without a boundary, for a caller that needs no order: it may report an object
// before those to which it refers. It passes each block once instead of twice, and so decompresses half as
// much of a long history.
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

// visitAllBlocks is Blocks without a boundary.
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
			} // otherwise block runs into the same error, and reports it
			for _, id := range links {
				stack = append(stack, visit{id: id})
			}
		}
	}
	return nil
}

// links returns the blocks to which a block refers and that are not known: its
// parent, the head that it absorbed, its Directory, and the blocks that its orders,
// batches and exclusions name. With an error it returns those that it could read.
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
		err = fmt.Errorf("block %s: %w", id.Short(), err)
	}
	return links.list, err
}

// linkedBlocks collects the blocks to which a block refers and that are not known, each once.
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

// isNew reports whether a record is neither known nor seen before in this block.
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

// visitBlock finds the objects of one block. The blocks to which it refers have been found.
func (w *Walker) visitBlock(ctx context.Context, id object.Hash) error {
	chain := w.Chain()
	b, err := chain.Block(ctx, id)
	if err != nil {
		return w.handleFault(err)
	}
	in := func(err error) error { return w.handleFault(WithBlock(b, err)) }
	of := w
	if b.Branch.IsZero() { // a block of a Directory, which every repository has whole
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

// States finds the nodes of a block's state and account.
func (w *Walker) States(ctx context.Context, b branch.Block) error {
	if err := w.State(ctx, b.Header.State); err != nil {
		return err
	}
	return w.visitTree(ctx, b.Header.Account)
}

// State finds the nodes of a state, or those that hold the wanted rows.
func (w *Walker) State(ctx context.Context, root object.Hash) error {
	if w.Rows == nil {
		leaf := w.visitStateLeaf
		if w.scan {
			leaf = w.visitRowLeaf
		}
		return w.visitTreeWith(ctx, root, leaf)
	}
	if known, err := w.Known(ctx, root); err != nil || known {
		return err
	}
	data, err := w.From.Get(ctx, root)
	if err != nil {
		return err
	}
	level, children, err := state.ChildrenWithin(data, w.Rows)
	if err != nil {
		return fmt.Errorf("state node %s: %w", root.Short(), nodeFault(err))
	}
	for _, child := range children {
		if level == 1 {
			err = w.visitRowLeaf(ctx, child)
		} else {
			err = w.State(ctx, child)
		}
		if err != nil {
			return err
		}
	}
	if level == 0 {
		return w.visitRowLeaf(ctx, root)
	}
	return w.Found(ctx, object.KindStateNode, root)
}

// visitStateLeaf finds a leaf of which the values need not be looked for.
func (w *Walker) visitStateLeaf(ctx context.Context, h object.Hash) error {
	return w.Found(ctx, object.KindStateNode, h)
}

// visitContents finds the tree, the receipts, the access lists, the orders and the batches of a block, and
// the body that names them.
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

// visitBody finds the orders and the batches of a block, and the body that names them.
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

// Leaf finds an object that refers to no other.
func (w *Walker) Leaf(ctx context.Context, kind object.Kind, h object.Hash) error {
	if known, err := w.Known(ctx, h); err != nil || known {
		return err
	}
	return w.Found(ctx, kind, h)
}

// visitLargeRecord finds a record that may be stored in pieces, and its pieces.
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

// nodeFault marks an error of corrupt tree nodes as such a fault of a block.
func nodeFault(err error) error {
	if errors.Is(err, state.ErrCorrupt) {
		return branch.FaultNode.Of(err)
	}
	return err
}

// visitTree finds the nodes of a state or an account that are not known.
func (w *Walker) visitTree(ctx context.Context, root object.Hash) error {
	return w.visitTreeWith(ctx, root, w.visitStateLeaf)
}

// visitTreeWith is visitTree with a function that finds a leaf.
func (w *Walker) visitTreeWith(ctx context.Context, root object.Hash, leaf func(context.Context, object.Hash) error) error {
	if known, err := w.Known(ctx, root); err != nil || known {
		return err
	}
	// Walk gives parents first: a node waits here until what is below it has been found.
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
