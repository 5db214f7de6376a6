package admin

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/contracts"
	"aergo/ops/edit"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/table"
)

// A founding file is applied in two steps. The lines that use $founder or $seats are applied when the network
// is founded. All other lines are applied when the ledger is created.

// directoryChanges returns the changes that the founding file makes to the Directory. It omits the
// permissions that the file grants to the placeholder $founder.
func (f *FoundingFile) directoryChanges() []directory.Change {
	changes := []directory.Change{{FoundingFile: f.Text}}
	for _, l := range f.limits {
		changes = append(changes, directory.Change{Limit: &l})
	}
	for _, place := range f.volumes {
		changes = append(changes, directory.Change{Volume: &directory.VolumeListing{Place: place}})
	}
	for _, m := range f.members {
		changes = append(changes, directory.Change{Add: &m})
	}
	for _, g := range f.grants {
		if g.Subject != founderName {
			changes = append(changes, directory.Change{Grant: &g})
		}
	}
	return changes
}

// founderGrants returns the grants to the founding delegates.
func (f *FoundingFile) founderGrants(founders []string) []directory.Change {
	var changes []directory.Change
	for _, g := range f.grants {
		if g.Subject != founderName {
			continue
		}
		for _, name := range founders {
			changes = append(changes, directory.Change{Grant: &directory.Grant{Subject: name, Pattern: g.Pattern, May: g.May}})
		}
	}
	return changes
}

// install commits the contracts, and the calls that need no network.
func (f *FoundingFile) install(ctx context.Context, r *plumbing.Repository) error {
	for _, c := range f.contracts {
		if _, err := contracts.Of(r).SetContractWith(ctx, c.Name, c.source, c.Message); err != nil {
			return fmt.Errorf("setting %s: %w", c.Name, err)
		}
	}
	for _, c := range f.calls {
		if c.needsNetwork() {
			continue
		}
		if err := c.run(ctx, r, "", 0); err != nil {
			return err
		}
	}
	return commit(ctx, r, "Found the ledger from file "+f.Hash().Short())
}

// callForNetwork makes the founding file's contract calls that can run only once the network exists, and
// leaves them uncommitted. A call that contains the placeholder $founder is made once for every founder.
func (f *FoundingFile) callForNetwork(ctx context.Context, r *plumbing.Repository, founders []string, seats int) error {
	for _, c := range f.calls {
		if !c.needsNetwork() {
			continue
		}
		names := founders[:1]
		if slices.Contains(c.words, founderName) {
			names = founders
		}
		for _, name := range names {
			if err := c.run(ctx, r, name, seats); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c call) needsNetwork() bool {
	return c.isDeferred || slices.Contains(c.words, founderName) || slices.Contains(c.words, seatsNumber)
}

func (c call) run(ctx context.Context, r *plumbing.Repository, founder string, seats int) error {
	owner, err := callerName(ctx, r)
	if err != nil {
		return err
	}
	req := contracts.CallRequest{Call: table.Call{Contract: c.contract, Function: c.function}, Record: true}
	for _, word := range c.words {
		switch word {
		case ownerName:
			word = owner
		case founderName:
			word = founder
		case seatsNumber:
			word = strconv.Itoa(seats)
		default:
			word = strings.TrimPrefix(word, "$")
		}
		req.Words = append(req.Words, word)
	}

	if _, err := contracts.Of(r).Call(ctx, req); err != nil {
		return fmt.Errorf("calling %s: %w", c, err)
	}
	return nil
}

// callerName returns the name by which contracts know the signer.
func callerName(ctx context.Context, r *plumbing.Repository) (string, error) {
	d, err := r.CurrentDirectory(ctx)
	if err != nil {
		return "", err
	}
	signer, err := r.Signer(ctx, r.Opts.Identity)
	if err != nil {
		return "", err
	}
	return d.Bearer(signer.Identity.Key).Name, nil
}

// commit commits the pending transactions, if there are any.
func commit(ctx context.Context, r *plumbing.Repository, message string) error {
	_, err := edit.Commit(ctx, r, edit.CommitRequest{Message: message})
	return plumbing.Ignore(err, plumbing.ErrNothing)
}

// checkGovernor refuses a governor that the checked-out branch lacks, or that writers could change.
func checkGovernor(ctx context.Context, r *plumbing.Repository, name string) error {
	if name == "" {
		return nil
	}
	if _, err := contracts.Of(r).Contract(ctx, name, "HEAD"); err != nil {
		return hint.With(fmt.Errorf("governor: %w", err), "name one of the ledger's contracts as governor")
	}
	l, head, err := r.LedgerAt(ctx, "HEAD")
	if err != nil {
		return err
	}
	return governance.CheckClosed(ctx, l, head, name)
}
