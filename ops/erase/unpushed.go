package erase

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch/erasure"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// errNeedsTag means that an erasure cannot be made by committing again.
var errNeedsTag = errors.New("the erasure needs a tag")

// recommitUnpushed erases the values that d has found without a tag, which the origin would refuse from a
// writer, by making the affected commits again. It fails with errNeedsTag, and adds nothing to c, if the
// signer administers the origin, if others may have the commits, or if the current rows would change.
func recommitUnpushed(ctx context.Context, c *plumbing.Change, d *redaction) error {
	r := c.Repo
	signer, err := r.Signer(ctx, r.Opts.Identity)
	if err != nil {
		return err
	}
	tag := object.Tag{Block: c.Ledger.Directory.ID, Tagger: signer.Identity, TimeMillis: r.Now()}
	e := erasure.SignedRecord{Tag: &tag, Record: &d.out.Record}
	if IsConfirmed(ctx, r, c.Ledger, e) {
		return errNeedsTag
	}
	if err := Authorize(ctx, r, c.Ledger, e); err != nil {
		return err
	}
	tracked, err := r.Refs.AllRemoteBranches(ctx)
	if err != nil {
		return err
	}
	var remotes Sender
	for _, b := range tracked {
		remotes.Heads = append(remotes.Heads, b.Head)
	}

	trial := *c
	trial.Discards = true // every local branch and tag gets the same new batches
	work, err := newRecommit(ctx, &trial, r.Erasures(), []*redaction{d}, remotes)
	if err != nil {
		return err
	}
	if err := work.findStale(ctx); err != nil {
		return err
	}
	if slices.ContainsFunc(d.out.Record.Blocks, func(id object.Hash) bool { return !work.stale[id] }) {
		return errNeedsTag
	}
	if err := work.moveRefs(ctx); err != nil {
		return err
	}
	for id, made := range work.replaced {
		old, err := c.Ledger.Block(ctx, id)
		if err != nil {
			return err
		}
		if made.Header.State != cmp.Or(d.states[old.Header.State], old.Header.State) {
			return errNeedsTag
		}
	}
	if err := trial.CheckPublished(ctx); err != nil {
		return cmp.Or(plumbing.Ignore(err, plumbing.ErrPublished), errNeedsTag)
	}
	*c = trial
	return nil
}
