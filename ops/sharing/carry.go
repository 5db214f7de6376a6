package sharing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo/key"
	"aergo/repo/ref"
)

// Carried lists the people whom a move has taken along.
type Carried struct {
	Names []string
	// Left says for each other person why the new place could not take them.
	Left []error
}

// CarryPeople gives the people of r's shared folder the same access at the remote to, a new copy on a host.
// It does nothing unless r has a shared folder, and the caller administers it.
func CarryPeople(ctx context.Context, r *plumbing.Repository, to ref.Name) (out Carried, err error) {
	c := r.Config()
	if !c.Shared && (to == remote.DefaultName || c.Remotes[remote.DefaultName] == "") {
		return out, nil
	}
	caller, err := r.Signer(ctx, r.Opts.Identity)
	if err != nil {
		return out, err
	}
	from, err := Open(ctx, r, "")
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, from.Close()) }()
	if !from.TakesRequests() || !access.Allows(from.directory, caller.Identity.Key, access.Administer, access.AllBranches, r.Now()) {
		return out, nil
	}

	for _, who := range from.directory.Identities() {
		keys := from.ownKeys(who)
		if len(keys) == 0 || len(from.GrantsOf(*who)) == 0 || slices.Contains(keys, caller.Identity.Key) {
			continue
		}
		if err := from.carry(ctx, r, to, *who, keys); ctx.Err() != nil {
			return out, err
		} else if err != nil {
			out.Left = append(out.Left, fmt.Errorf("%s: %w", who.Name, err))
		} else {
			out.Names = append(out.Names, who.Name)
		}
	}
	return out, nil
}

// ownKeys returns the current keys of a client that no host or other person keeps for it, oldest first.
func (p *People) ownKeys(who *directory.Identity) (keys []key.Public) {
	for _, record := range p.directory.Keys(who.Name) {
		if record.State == directory.Current && !record.Kept && who.Kind == directory.Client {
			keys = append(keys, record.Key)
		}
	}
	return keys
}

// carry adds a person to the remote to. A further key can only join an identity that exists, and so takes a
// change of its own.
func (p *People) carry(ctx context.Context, r *plumbing.Repository, to ref.Name, who directory.Identity, keys []key.Public) error {
	for i, k := range keys {
		changes := []directory.Change{{Attach: &directory.KeyOf{Name: who.Name, Key: k}}}
		if i == 0 {
			who.Key = k
			changes = []directory.Change{{Add: &who}}
			for _, g := range p.GrantsOf(who) {
				changes = append(changes, directory.Change{Grant: &g})
			}
		}

		there, err := Open(ctx, r, to)
		if err != nil {
			return err
		}
		_, err = there.applyChanges(ctx, "Let "+who.Name+" in, as in the shared folder", changes...)
		if err := errors.Join(err, there.Close()); err != nil {
			return err
		}
	}
	return nil
}

// GrantsOf returns the greatest permission that an identity has on each pattern of branches, by name or
// through a role, as grants to its name. On a host, a role of the same name might be a team of strangers.
func (p *People) GrantsOf(who directory.Identity) (all []directory.Grant) {
	for _, g := range p.Grants {
		role, isRole := strings.CutPrefix(g.Subject, directory.RolePrefix)
		if g.Subject != who.Name && (!isRole || !slices.Contains(who.Roles, role)) {
			continue
		}
		g.Subject = who.Name
		if i := slices.IndexFunc(all, func(old directory.Grant) bool { return old.Pattern == g.Pattern }); i >= 0 {
			all[i].May = max(all[i].May, g.May)
		} else {
			all = append(all, g)
		}
	}
	return all
}
