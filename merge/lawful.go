package merge

import (
	"context"
	"fmt"

	"aergo/branch"
	"aergo/merge/edition2"
	"aergo/repo/object"
	"aergo/repo/store"
)

// MayForward says whether the target can move to the source's head, so that no block is made.
func (p *Plan) MayForward(ctx context.Context, l *branch.Ledger) (bool, error) {
	if !p.FastForward || l.Edition < branch.LawEdition {
		return p.FastForward, nil
	}
	return edition2.MayForward(ctx, l, p.Target, p.Source)
}

// mergeByLaw is Merge from edition 2 on.
func mergeByLaw(ctx context.Context, l *branch.Ledger, w store.Writer, p *Plan, req Request) (*Result, error) {
	x := l.NewExecutor(w, branch.Next{Parent: &p.Target, Absorbed: &p.Source, Now: req.Now})
	draft := branch.Draft{Branch: req.Branch, Mode: req.Mode, Run: x}
	sides := branch.Sides{Target: p.Target, Source: p.Source, Mode: req.Mode}
	if req.Mode == object.ModeResolve {
		var err error
		if sides.Resolving, err = p.resolve(ctx, l, req, nil, &draft); err != nil {
			return nil, err
		}
		defer func() { _ = sides.Resolving.Close() }()
	}
	found, err := reconcile(ctx, l, w, &draft, sides)
	if err != nil {
		return nil, err
	}
	isKnown := len(p.Bases) == 1 && (p.Bases[0].ID == p.Target.ID || p.Bases[0].ID == p.Source.ID)
	if isKnown && len(found.Spans)+len(found.Edits)+len(found.Carried) == 0 {
		return nil, fmt.Errorf("merge: %w: the target has decided all of the source", ErrNothing)
	}
	for i := range found.Spans {
		if err := branch.MayEnter(found.Spans[i].Batch, req.Branch, p.Target.Height+1); err != nil {
			return nil, fmt.Errorf("merge: %w", err)
		}
	}

	res, err := runFound(ctx, l, w, &draft, found, req)
	if err != nil {
		return nil, err
	}
	res.Already, res.Again = p.Already, again(found.Spans)
	return res, seal(ctx, l, w, draft, &object.Order{Kind: object.OrderMerge, Source: p.Source.ID, Mode: req.Mode}, req, res)
}

// reconcile asks the law what the block of a draft takes.
func reconcile(ctx context.Context, l *branch.Ledger, w store.Writer, d *branch.Draft, sides branch.Sides) (*branch.Reconciled, error) {
	reader := *l
	if sides.Source.ID == sides.Target.ID { // which may be a block of the same change
		reader.Objects = w
	}
	sides.Next, sides.Nodes, sides.Directory = d.Run.Next(), d.Run.Nodes(reader.Objects), l.Directory
	found, err := reader.Reconcile(ctx, l.Edition, sides)
	if err == nil {
		d.Extensions = append(d.Extensions, found.Extensions()...)
	}
	return found, err
}

// runFound runs what the law has found, and then the choices of whoever signs the order.
func runFound(ctx context.Context, l *branch.Ledger, w store.Writer, d *branch.Draft, found *branch.Reconciled, req Request) (*Result, error) {
	d.Run.Merges(found)
	if err := d.Run.Propose(ctx, found.Spans); err != nil {
		return nil, err
	}
	res := account(d.Run.Entries())
	if len(found.Carried) == 0 {
		return res, nil
	}
	message := "Choose the values of what has waited"
	if req.Mode != object.ModeExclude {
		message = "Choose " + req.Mode.String() + " where both sides have changed a cell"
	}
	err := carry(ctx, l, w, d.Run, *d.Run.Next().Parent, req, found.Carried, message, res)
	if req.Mode != object.ModeTheirs {
		res.Forced = 0 // they change no row
	}
	return res, err
}

// seal signs an order, and seals the block that has carried it out.
func seal(ctx context.Context, l *branch.Ledger, w store.Writer, d branch.Draft, o *object.Order, req Request, res *Result) error {
	o.Lineage, o.Branch, o.Message, o.TimeMillis, o.Mark = l.Directory.Lineage, req.Branch, req.Message, req.Now, markOf(*d.Run.Next().Parent)
	o.Extensions = req.Extensions
	order, err := branch.PutOrder(w, o, req.Signer)
	if err != nil {
		return err
	}
	d.Orders = []object.Hash{order}
	res.Block, err = l.Seal(ctx, w, d, req.Signer)
	res.Entries = d.Run.Entries()
	return err
}
