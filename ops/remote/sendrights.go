package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/access"
	"aergo/ops/admin"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Lost rights go back in one of two ways. If the remote's Directory has not changed since, any writer hands
// it the lost blocks; see Reinstate. Otherwise, as in a successor, no block fits any more, and somebody who
// may change the Directory signs the lost changes again.

// sendBack gives the remote as many of its lost rights as it takes from this caller. Refusals go into the
// report.
func (c *rightsCheck) sendBack(ctx context.Context) error {
	if len(c.losses) == 0 {
		return nil
	}
	if err := c.rememberLosses(ctx); err != nil {
		return err
	}

	before := c.describeLosses()
	for _, send := range [...]func(context.Context, loss) error{c.reinstate, c.repeat} {
		for _, s := range slices.Backward(slices.Clone(c.sightings)) { // the newest decides
			l, isLost := c.findLoss(s.Directory)
			if !isLost {
				continue
			}
			err := send(ctx, l)
			if errors.Is(err, errTakenBack) {
				c.sightings = slices.DeleteFunc(c.sightings, func(other plumbing.Sighting) bool { return other.Directory == s.Directory })
				before = slices.DeleteFunc(before, func(text string) bool { return slices.Contains(l.Losses(), text) })
			} else if err != nil {
				c.report.Refusal = err.Error()
			}
			if err := c.refresh(ctx); err != nil {
				return err
			}
		}
	}

	left := c.describeLosses()
	c.report.Restored = slices.DeleteFunc(before, func(text string) bool { return slices.Contains(left, text) })
	if len(left) == 0 {
		c.report.Refusal = ""
	}
	return nil
}

func (c *rightsCheck) findLoss(seen object.Hash) (loss, bool) {
	return lists.Find(c.losses, func(l loss) bool { return l.Directory == seen })
}

// refresh compares again after a change of the remote.
func (c *rightsCheck) refresh(ctx context.Context) (err error) {
	if c.refs, err = remoteRefs(ctx, c.repo, c.remote); err != nil {
		return err
	}
	return c.compare(ctx)
}

// reinstate offers the remote the lost blocks. It does so even if they cannot fit, to learn of an undo.
func (c *rightsCheck) reinstate(ctx context.Context, l loss) error {
	to, ok := c.remote.(exchange.Reinstater)
	if !ok || l.Seen.Genesis != l.Now.Genesis {
		return nil
	}
	req := exchange.Reinstatement{Directory: l.Seen.ID}
	for _, rule := range l.Seen.Protections() {
		req.Heads = append(req.Heads, c.selectStored(ctx, rule.Head, l.Heads[ref.Name(rule.Branch)])...)
	}
	err := to.Reinstate(ctx, localSource{repo: c.repo}, req)
	if err != nil && len(req.Heads) > 0 && !errors.Is(err, errTakenBack) { // as if they need an erasure, or this clone is shallow
		req.Heads = nil
		err = to.Reinstate(ctx, localSource{repo: c.repo}, req)
	}
	return err
}

func (c *rightsCheck) selectStored(ctx context.Context, blocks ...object.Hash) []object.Hash {
	return slices.DeleteFunc(blocks, func(id object.Hash) bool {
		has, _ := c.ledger.Objects.Has(ctx, id) // the rights go back without an unreadable block
		return !has
	})
}

// repeat signs the lost changes again, on top of the remote's present Directory.
func (c *rightsCheck) repeat(ctx context.Context, l loss) error {
	r := c.repo
	caller, err := r.Signer(ctx, r.Opts.Identity)
	if err != nil {
		return err
	}
	if !access.Allows(l.Now, caller.Identity.Key, access.Administer, access.AllBranches, r.Now()) {
		return fmt.Errorf("%s does not administer it", caller.Identity.Name)
	}
	if err := c.pushLostHeads(ctx, l); err != nil {
		return err
	}

	// Changes are tried together, and after a refusal one by one, so that a bad one holds up no other.
	var refusal error
	for most, skipped := branch.MaxDirectoryTransactions, 0; ; {
		if err := c.refresh(ctx); err != nil {
			return err
		}
		rest, isLost := c.findLoss(l.Directory)
		if !isLost {
			return nil
		}
		changes := rest.NextChanges(c.refs.Branches)
		if skipped >= len(changes) {
			return errors.Join(refusal, ctx.Err())
		}
		changes = changes[skipped:]
		changes = changes[:min(most, len(changes))]

		err := c.changeDirectory(ctx, changes)
		if err != nil && len(changes) == 1 {
			refusal, skipped = err, skipped+1
		} else if err != nil {
			most = 1
		}
	}
}

// pushLostHeads sends the commits that a branch has lost along with its protection, which would refuse them.
func (c *rightsCheck) pushLostHeads(ctx context.Context, l loss) error {
	tags, err := c.repo.Refs.Tags(ctx)
	if err != nil {
		return err
	}
	erasures := slices.DeleteFunc(tags, func(t ref.Tag) bool { return !isErasure(t) })
	for _, rule := range l.LostRules() {
		name := ref.Name(rule.Branch)
		for _, head := range c.selectStored(ctx, l.Heads[name]) {
			// If this fails, the protection matters more. The commits then need a proposal.
			_, _ = c.remote.Merge(ctx, localSource{repo: c.repo}, exchange.RemoteMerge{Branch: name, Head: head, Tags: slices.Clone(erasures)})
		}
	}
	return ctx.Err()
}

// changeDirectory signs and submits changes over the open connection.
func (c *rightsCheck) changeDirectory(ctx context.Context, changes []directory.Change) (err error) {
	d := &Directory{peer: &peer{address: string(c.name), remote: c.remote, refs: c.refs}}
	if d.scratch, err = openScratch(memfs.New(), c.repo.Opts); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.scratch.Close()) }()
	if err := d.fetch(ctx); err != nil {
		return err
	}
	edition, err := d.readEdition(ctx)
	if err != nil {
		return err
	}
	if err := d.AssumeEdition(edition); err != nil {
		return err
	}
	_, err = d.ChangeDirectory(ctx, admin.DirectoryChange{Changes: changes, Message: "Repeat changes that were lost"})
	return err
}

// prepareRights sends a remote its lost rights ahead of a change. to is the branch that changes, if any.
func prepareRights(
	ctx context.Context, r *plumbing.Repository, name ref.Name, other exchange.Remote, home exchange.Home, to ref.Name,
) (*RightsReport, error) {
	c, err := checkRights(ctx, r, name, other, exchange.RemoteRefs{Home: home})
	if err != nil {
		return nil, err
	}
	if err = c.sendBack(ctx); err == nil {
		err = c.remember(ctx)
	}
	if err == nil {
		err = c.checkPush(ctx, to)
	}
	return c.result(), err
}

// checkPush refuses a push that only the loss of a right would let through.
func (c *rightsCheck) checkPush(ctx context.Context, to ref.Name) error {
	if len(c.losses) == 0 || to == "" {
		return nil
	}
	caller, err := c.repo.Signer(ctx, c.repo.Opts.Identity)
	if err != nil {
		return err
	}
	for _, l := range c.losses {
		for _, rule := range l.LostRules() {
			if rule.Branch == string(to) {
				return plumbing.ProtectedError(rule)
			}
		}
		if l.Forbids(caller.Identity.Key, to, c.repo.Now()) {
			return hint.With(fmt.Errorf("branch %s: %w: the remote has only lost the change that took your right", to, plumbing.ErrNotPermitted),
				"ask the remote's owner to run aergo sync, and to give you the right again")
		}
	}
	return nil
}
