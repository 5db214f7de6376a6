package statemachine

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/consensus/directorytree"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ErrAbsent is returned when a tree names blocks that are not in the repository. FetchTree fetches them.
var ErrAbsent = hint.With(errors.New("this node does not have the blocks"),
	"no action is needed: the node keeps trying to fetch these commits; "+
		"if this lasts, see which nodes are online with aergo network status")

// FetchTree fetches the blocks that the Tree of Life t names, with all their ancestors, and verifies them.
// The refs stay as they are.
//
// If the source has pruned its history, the argument floor lists the blocks at which that history is cut off.
// It may be given only if the delegates have made t final. The node then skips the blocks that precede the
// listed blocks, and is shallow if it lacked any.
func (m Machine) FetchTree(ctx context.Context, t *directorytree.Tree, from exchange.Source, floor ...object.Hash) error {
	r := m.Inside()
	all := directorytree.Change{Service: t.Service, Branches: slices.Collect(t.Branches()), Tags: slices.Collect(t.Tags())}
	if err := remote.Prefetch(ctx, r, from, headsOf(&all)...); err != nil {
		return err
	}
	return remote.UpdateReceived(ctx, r, "network", func(c *plumbing.Change) error {
		rc, err := receive(ctx, r, c, from, &all, floor...)
		if err == nil {
			_, err = receiveTags(ctx, rc, &all)
		}
		if err == nil {
			err = rc.DeferFiles(ctx, r)
		}
		return err
	})
}

// receive fetches and verifies the blocks that a change of the Tree of Life refers to.
func receive(
	ctx context.Context, r *plumbing.Repository, c *plumbing.Change, from exchange.Source, change *directorytree.Change, floor ...object.Hash,
) (*remote.Receiver, error) {
	l, w, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	rc := remote.NewReceiver(r, l, w, from)
	rc.Floor, rc.IsComplete = floor, len(floor) == 0 && r.Capabilities().WholeHistory
	return rc, remote.Admit(ctx, r, c, rc, headsOf(change)...)
}

// receiveTags fetches the tags that a change of the Tree of Life lists, and returns the tags whose blocks are
// in the repository.
func receiveTags(ctx context.Context, rc *remote.Receiver, change *directorytree.Change) ([]ref.Tag, error) {
	noneKnown := func(ref.Name) (object.Hash, bool, error) { return object.Hash{}, false, nil }
	tags, _, err := rc.Tags(ctx, change.Tags, noneKnown)
	return tags, err
}

// PrefetchPush fetches the objects of a pushed block ahead of the delegate's turn, so that the turn does not
// wait for them. It neither verifies nor stores these objects. It does store the contents of files, on this
// node and on other delegates.
func (m Machine) PrefetchPush(ctx context.Context, from exchange.Source, head object.Hash) error {
	if err := remote.PrefetchChecked(ctx, m.Inside(), from, head); err != nil {
		return err
	}
	return remote.FetchPushedFiles(ctx, m.Inside(), from, head)
}

// PrefetchProposal makes the source from load the objects that ProcessProposal will request for a proposal
// that changes the Tree of Life. The arguments at and next are that tree before and after the change.
// PrefetchProposal takes no lock, and neither verifies nor stores the objects. It calls progress repeatedly
// while objects arrive.
func (m Machine) PrefetchProposal(ctx context.Context, at, next *directorytree.Tree, from exchange.Source, progress func()) error {
	defer mempool.MeterOf(m.Inside()).Begin(mempool.StageFetch)()

	r := m.Inside()
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	change := directorytree.Diff(at, next)
	isWhole := r.Capabilities().WholeHistory
	w := exchange.Walk{Heads: headsOf(&change), Rebuilt: isWhole, Known: func(ctx context.Context, h object.Hash) (bool, error) {
		progress()
		return l.Objects.Has(ctx, h)
	}}
	for _, t := range change.Tags {
		w.Heads = append(w.Heads, t.Object)
	}
	return exchange.Gather(ctx, mempool.RelayedTo(r).Over(from), w)
}

// checkPresent returns an error that wraps ErrAbsent if a block or tag of a change is not in the repository.
func checkPresent(ctx context.Context, r *plumbing.Repository, change *directorytree.Change) error {
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	named := headsOf(change)
	for _, t := range change.Tags {
		named = append(named, t.Object)
	}
	for _, id := range named {
		if has, err := l.Objects.Has(ctx, id); err != nil || !has {
			return errors.Join(err, fmt.Errorf("%s: %w", id.Short(), ErrAbsent))
		}
	}
	return nil
}

// headsOf returns the IDs of the blocks to which a change of the Tree of Life points.
func headsOf(change *directorytree.Change) []object.Hash {
	heads := lists.Map(change.Branches, func(b ref.Branch) object.Hash { return b.Head })
	for _, t := range change.Tags {
		heads = append(heads, t.Block)
	}
	if !change.Service.IsZero() {
		heads = append(heads, change.Service)
	}
	return heads
}
