package sharing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/admin"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo/key"
	"aergo/repo/ref"
)

// People gives access to the users of a shared folder or object store. The caller must close it.
type People struct {
	Address string // address of the shared copy; empty if it is the repository itself
	admin.DirectoryInfo

	directory *directory.Directory
	folder    *plumbing.Repository // nil if a daemon serves the shared copy
	change    func(context.Context, admin.DirectoryChange) (admin.DirectoryChangeResult, error)
	remember  func(context.Context) // nil for the repository itself
	close     func() error
}

// Here stands for the repository itself, in place of a remote's name.
const Here ref.Name = "."

// Open reads the Directory of the named remote. If name is empty, it reads the repository's own Directory if
// the repository is shared, and otherwise the Directory of the default remote.
func Open(ctx context.Context, r *plumbing.Repository, name ref.Name) (*People, error) {
	c := r.Config()
	if name == Here || name == "" && c.Shared {
		d, err := r.CurrentDirectory(ctx)
		if err != nil {
			return nil, err
		}
		info, err := admin.Of(r).Directory(ctx)
		change := func(ctx context.Context, req admin.DirectoryChange) (admin.DirectoryChangeResult, error) {
			return admin.ChangeDirectory(ctx, r, req)
		}
		return &People{DirectoryInfo: info, directory: d, folder: r, change: change, close: func() error { return nil }}, err
	}

	name = cmp.Or(name, remote.DefaultName)
	address, isKnown := c.Remotes[name]
	if !isKnown {
		return nil, hint.With(fmt.Errorf("remote %q: %w", name, remote.ErrNoRemote),
			"create the shared folder first: aergo share FOLDER")
	}

	dir, err := remote.OpenDirectory(ctx, memfs.New(), r.Opts, address)
	if err != nil {
		return nil, err
	}
	info, err := dir.Directory(ctx)
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	change := func(ctx context.Context, req admin.DirectoryChange) (admin.DirectoryChangeResult, error) {
		out, err := dir.ChangeDirectory(ctx, req)
		if err == nil {
			dir.Remember(ctx, r, name)
		}
		return out, err
	}
	return &People{
		Address: address, DirectoryInfo: info, directory: dir.Newest, folder: dir.Folder(), change: change, close: dir.Close,
		remember: func(ctx context.Context) { dir.Remember(ctx, r, name) },
	}, nil
}

// NoteLostRights tells the user if the list is outdated, because the remote was set back.
func (p *People) NoteLostRights(ctx context.Context) {
	if p.remember != nil {
		p.remember(ctx)
	}
}

// IsAdministrator reports whether the holder of a key administers the shared copy at a time.
func (p *People) IsAdministrator(k key.Public, atMillis uint64) bool {
	return access.Allows(p.directory, k, access.Administer, access.AllBranches, atMillis)
}

// Close closes the connection to the shared copy.
func (p *People) Close() error { return p.close() }

// Add adds a user with a permission on every branch. The key may be zero for a known user, whose roles and
// validity are kept. A new key under the owner's name is another computer of the owner; see [admin.Enroll].
// It returns the errors of admin.ChangeDirectory.
func (p *People) Add(ctx context.Context, name string, k key.Public, may directory.Permission) (admin.DirectoryChangeResult, error) {
	if name == p.Owner.Name && !k.IsZero() && k != p.Owner.Key {
		e := admin.Enroll(p.directory, name, k, false)
		return p.applyChanges(ctx, "Let another computer of "+name+" in", e.Granting(may)...)
	}

	who := directory.Identity{Name: name, Kind: directory.Client}
	if at := slices.IndexFunc(p.Identities, func(i directory.Identity) bool { return i.Name == name }); at >= 0 {
		who = p.Identities[at]
	}
	if !k.IsZero() {
		who.Key = k
	}

	grant := directory.Grant{Subject: name, Pattern: "*", May: may}
	return p.applyChanges(ctx, "Let "+name+" in", directory.Change{Add: &who}, directory.Change{Grant: &grant})
}

// Remove revokes a user's key. It returns the errors of admin.ChangeDirectory.
func (p *People) Remove(ctx context.Context, name string) (admin.DirectoryChangeResult, error) {
	return p.applyChanges(ctx, "Revoke the key of "+name, directory.Change{Revoke: name})
}

func (p *People) errNotOwner() error {
	return hint.With(fmt.Errorf("%w: only %s, who owns the shared folder, can add or remove people", plumbing.ErrNotPermitted, p.Owner.Name),
		"ask "+p.Owner.Name+" to do it, on the computer that has shared the folder")
}

func (p *People) applyChanges(ctx context.Context, message string, changes ...directory.Change) (admin.DirectoryChangeResult, error) {
	out, err := p.change(ctx, admin.DirectoryChange{Changes: changes, Message: message})
	if errors.Is(err, key.ErrNoKey) {
		err = p.errNotOwner()
	}
	if errors.Is(err, plumbing.ErrNotPermitted) {
		err = hint.With(err, "ask "+p.Owner.Name+" to run the same command")
	}
	return out, err
}

// GrantsOf returns the greatest permission that an identity has on each pattern of branches, by name or
// through a role, as grants to its name.
func (p *People) GrantsOf(who directory.Identity) (all []directory.Grant) {
	for _, g := range p.Grants {
		if len(who.Among([]string{g.Subject})) == 0 {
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
