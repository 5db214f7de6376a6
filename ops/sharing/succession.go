package sharing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/admin"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Only its owner can change a Directory, and a daemon's key never leaves its machine. So a repository that
// moves to or from a host cannot keep its Directory. Its successor has a fork of it, as a clone has, and
// takes over the people, grants and protections in the fork's first blocks. Contracts keep knowing everybody
// by the same name, since they look a key up in the source of a fork.

// Succession says what differs between a repository and its successor.
type Succession struct {
	// IsShared makes the successor a shared folder.
	IsShared bool
	// SkipsStandIn says that the other repository is a local successor that was made only to be backed up.
	// The people and grants are then those of its original, in which its owner may have had any right.
	SkipsStandIn bool
	// KeepsOwner makes the old owner an administrator. That is wrong for the daemon of a host that is left.
	KeepsOwner bool
	// Administrator, if not zero, is a further one. IsKept says that a host stores the key.
	Administrator object.Identity
	IsKept        bool
	// IsTeam, if not nil, reports whether a role's name has other members at the new place. The role's grants
	// then go to its present members by name.
	IsTeam func(role string) bool
}

// Succeed copies a repository to an empty folder, with its branches, tags, proposals, people, grants and
// protections. opts.Identity owns the copy. The caller discards the folder unless Succeed returns nil.
func Succeed(
	ctx context.Context, fs billy.Filesystem, opts plumbing.Options, from exchange.Remote, s Succession,
) (*plumbing.Repository, error) {
	if s.SkipsStandIn {
		from = original{from}
	}
	r, err := remote.CloneAsOrigin(ctx, fs, opts, from, s.IsShared, nameOwner)
	if err != nil {
		return nil, err
	}
	if err := s.takeOver(ctx, r); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// original is a local successor that offers the Directory which it has forked in place of its own. Its
// branches are still those of that repository.
type original struct{ exchange.Remote }

func (o original) Refs(ctx context.Context) (exchange.RemoteRefs, error) {
	refs, err := o.Remote.Refs(ctx)
	if err != nil {
		return refs, err
	}
	standIn := remote.FolderOf(o.Remote)
	if standIn == nil {
		return refs, fmt.Errorf("%w: it is not on this machine", ErrUnfit)
	}
	d, err := standIn.CurrentDirectory(ctx)
	if err != nil {
		return refs, err
	}
	if d.Upstream == nil {
		return refs, fmt.Errorf("%w: it stands in for no other", ErrUnfit)
	}
	refs.Directory = d.Upstream.ID
	return refs, nil
}

// nameOwner returns the name under which a successor knows its owner: the one that old has for the key, or
// else one that nobody has there.
func nameOwner(old *directory.Directory, owner branch.Signer) (string, error) {
	if old.Network() != nil {
		return "", hint.With(fmt.Errorf("%w: it is run by a network", ErrUnfit), "start a node at the new place: aergo network join")
	}
	if name := old.PersonOf(owner.Identity.Key); name != "" {
		return name, nil
	}
	return freeName(owner.Identity.Name, func(name string) bool {
		known, isTaken := old.Person(name)
		return isTaken && known.Key != owner.Identity.Key ||
			slices.ContainsFunc(old.Identities(), func(i *directory.Identity) bool { return strings.EqualFold(i.Name, name) })
	}), nil
}

// freeName returns name or, if that is taken, the first free one of name.2, name.3 and so on.
func freeName(name string, isTaken func(string) bool) string {
	free := name
	for n := 2; isTaken(free); n++ {
		free = fmt.Sprintf("%s.%d", name, n)
	}
	return free
}

// changesPerBlock stays below the limit for a block of the Directory.
const changesPerBlock = 1000

func (s Succession) takeOver(ctx context.Context, r *plumbing.Repository) error {
	d, err := r.CurrentDirectory(ctx)
	if err != nil {
		return err
	}
	changes := s.inheritPeople(d)
	changes = append(changes, s.inheritGrants(d)...)
	for _, p := range d.Upstream.Protections() {
		b, err := r.Refs.Branch(ctx, ref.Name(p.Branch))
		if err != nil {
			return err
		}
		rule := *p
		rule.Head = b.Head
		changes = append(changes, directory.Change{Protect: &rule})
	}
	for part := range slices.Chunk(changes, changesPerBlock) {
		if err := change(ctx, r, "Take over the people, grants and protections", part); err != nil {
			return err
		}
	}

	// An owner has only one key, so the new owner's other computers become administrators of their own.
	for _, k := range d.Upstream.Keys(d.Owner.Name) {
		if k.State == directory.Current && !k.Kept && d.Upstream.PersonOf(d.Owner.Key) != "" {
			if err := MakeAdministrator(ctx, r, object.Identity{Name: d.Owner.Name, Key: k.Key}, false); err != nil {
				return err
			}
		}
	}
	if s.Administrator == (object.Identity{}) {
		return nil
	}
	return MakeAdministrator(ctx, r, s.Administrator, s.IsKept)
}

// inheritPeople returns the changes that give the new fork d the identities of its source.
func (s Succession) inheritPeople(d *directory.Directory) (changes []directory.Change) {
	old := d.Upstream
	for _, who := range old.Identities() {
		hasOtherKey := func(k directory.KeyRecord) bool { return k.State == directory.Current && k.Key != d.Owner.Key }
		if who.Name == d.Owner.Name && (who.Key != d.Owner.Key || slices.ContainsFunc(old.Keys(who.Name), hasOtherKey)) {
			owner := directory.Identity{Name: who.Name, Kind: who.Kind, Key: d.Owner.Key, Roles: who.Roles}
			changes = append(changes, directory.Change{Add: &owner})
		} else {
			changes = append(changes, directory.Change{Inherit: &directory.Inheritance{Name: who.Name}})
		}
	}
	if s.keepsOwnerOf(d) && old.Identity(old.Owner.Name) == nil {
		changes = append(changes, directory.Change{Add: &directory.Identity{Name: old.Owner.Name, Kind: directory.Client, Key: old.Owner.Key}})
	}
	return changes
}

func (s Succession) keepsOwnerOf(d *directory.Directory) bool {
	return s.KeepsOwner && !strings.EqualFold(d.Upstream.Owner.Name, d.Owner.Name)
}

// inheritGrants returns the changes that give the new fork d the grants of its source.
func (s Succession) inheritGrants(d *directory.Directory) (changes []directory.Change) {
	type scope struct{ subject, pattern string }
	old, granted := d.Upstream, map[scope]*directory.Grant{}
	grant := func(subject string, g directory.Grant) {
		if g.May == directory.Read { // earlier releases allowed a pattern, which hid nothing
			g.Pattern = admin.EveryBranch
		}
		g.Subject = subject
		if earlier := granted[scope{subject, g.Pattern}]; earlier != nil {
			earlier.May = max(earlier.May, g.May)
			return
		}
		granted[scope{subject, g.Pattern}], changes = &g, append(changes, directory.Change{Grant: &g})
	}

	for _, g := range old.Grants() {
		role, isRole := strings.CutPrefix(g.Subject, directory.RolePrefix)
		if !isRole || s.IsTeam == nil || !s.IsTeam(role) {
			grant(g.Subject, g)
			continue
		}
		for _, who := range old.Identities() {
			if slices.Contains(who.Roles, role) {
				grant(who.Name, g)
			}
		}
	}
	if s.keepsOwnerOf(d) {
		grant(old.Owner.Name, directory.Grant{Pattern: admin.EveryBranch, May: directory.Admin})
	}
	return changes
}

// MakeAdministrator lets the holder of a key administer a new repository, unless they own it. isKept says
// that a host stores the key. If another person has the name, the key gets one such as ada.2. The owner of
// the source is no other person: a token's key differs from that of its holder's folder.
func MakeAdministrator(ctx context.Context, r *plumbing.Repository, who object.Identity, isKept bool) error {
	l, err := admin.RefreshedLedger(ctx, r)
	if err != nil || l.Directory.Owner.Key == who.Key {
		return err
	}
	d := l.Directory

	_, isListed := d.Record(who.Key)
	isNew, up := !isListed && who.Name != d.Owner.Name, d.Upstream
	isFormerOwner := up != nil && up.Owner.Name == who.Name && d.Source().Bearer(up.Owner.Key).Name == who.Name
	if isNew && isFormerOwner && up.Owner.Key != who.Key && d.Identity(who.Name) == nil { // the name is that key's
		if err := MakeAdministrator(ctx, r, up.Owner, false); err != nil {
			return err
		}
		return MakeAdministrator(ctx, r, who, isKept)
	}
	if isNew && !isFormerOwner {
		known := ""
		if source := d.Source(); source != nil {
			known = source.Bearer(who.Key).Name
		}
		who.Name = freeName(who.Name, func(name string) bool {
			return d.Identity(name) != nil || name != known && admin.FindName(d, name) != ""
		})
	}
	e := admin.Enroll(d, who.Name, who.Key, isKept && editions.Of(l.Edition).AdditionalKeys)
	return change(ctx, r, "Let "+e.Identity+" administer the repository that they have made", e.Granting(directory.Admin))
}

func change(ctx context.Context, r *plumbing.Repository, message string, changes []directory.Change) error {
	_, err := admin.AdaptCopy(ctx, r, admin.DirectoryChange{Changes: changes, Message: message})
	return plumbing.Ignore(err, plumbing.ErrNothing)
}
