package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/exchange"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/ref"
)

var (
	// ErrNoRemote means that a name is neither a remote nor the path of a repository.
	ErrNoRemote = problem.New("repo.no-remote", "remote not found")
	// ErrRemoteExists means that a remote with this name already exists.
	ErrRemoteExists = problem.New("repo.remote-exists", "remote already exists")
)

// Info describes a configured remote.
type Info struct {
	Name     ref.Name
	URL      string
	Branches []ref.RemoteBranch // as last seen
	// Trackers lists the local branches for which a branch of this remote was chosen as the upstream. Any
	// other branch tracks the one of its own name on origin.
	Trackers []Tracker `json:",omitempty"`
}

// DefaultName is the name that a clone gives to the repository it was made from. It is the default remote of
// Fetch, Pull and Push.
const DefaultName = plumbing.DefaultRemote

// Service has the operations on one repository's remotes.
type Service struct{ repo *plumbing.Repository }

// Of returns the operations on the remotes of r.
func Of(r *plumbing.Repository) Service { return Service{r} }

// Remotes returns the remotes, sorted by name.
func (v Service) Remotes(ctx context.Context) ([]Info, error) {
	c, err := plumbing.ReadConfig(v.repo.FS)
	if err != nil {
		return nil, err
	}
	var all []Info
	for _, name := range slices.Sorted(maps.Keys(c.Remotes)) {
		branches, err := v.repo.Refs.RemoteBranches(ctx, name)
		if err != nil {
			return nil, err
		}
		trackers, err := listTrackers(ctx, v.repo, c, name)
		if err != nil {
			return nil, err
		}
		all = append(all, Info{Name: name, URL: c.Remotes[name], Branches: branches, Trackers: trackers})
	}
	return all, nil
}

// AddRemote configures a remote. The repository at url need not exist yet.
func (v Service) AddRemote(ctx context.Context, name ref.Name, url string) error {
	if err := name.CheckPart(); err != nil {
		return err
	}
	if err := checkAddress(name, url); err != nil {
		return err
	}
	return v.repo.Update(ctx, "remote", func(c *plumbing.Change) error {
		next, err := v.repo.FreshConfig()
		if err != nil {
			return err
		}
		if _, taken := next.Remotes[name]; taken {
			return fmt.Errorf("remote %s: %w", name, ErrRemoteExists)
		}
		if err := checkPrefix(ctx, v.repo, name); err != nil {
			return err
		}
		if err := removeFinality(v.repo, name); err != nil {
			return err
		}
		if err := v.repo.SetSightings(name, nil); err != nil {
			return err
		}
		next.Remotes[name] = url
		c.Config = &next
		return nil
	})
}

func checkAddress(name ref.Name, url string) error {
	if url == "" || !utf8.ValidString(url) || strings.ContainsFunc(url, unicode.IsControl) {
		return hint.With(fmt.Errorf("remote %s: %w: %q is not a valid address", name, ref.ErrBadName, url),
			"give a folder, aergo://HOST:PORT/NAME or https://HOST/NAME")
	}
	return nil
}

// SetRemoteURL gives a remote another address. It stays the same remote: it keeps its remote-tracking
// branches, the rights that it has had, and the proof of finality behind which no fetch from it goes back.
func (v Service) SetRemoteURL(ctx context.Context, name ref.Name, url string) error {
	if err := checkAddress(name, url); err != nil {
		return err
	}
	return v.repo.Update(ctx, "remote", func(c *plumbing.Change) error {
		next, err := v.repo.FreshConfig()
		if err != nil {
			return err
		}
		old, known := next.Remotes[name]
		if !known {
			return fmt.Errorf("remote %q: %w", name, ErrNoRemote)
		}
		if old != url {
			next.Remotes[name], c.Config = url, &next
		}
		return nil
	})
}

// checkPrefix checks that no local branch or tag could be mistaken for a branch of remote.
func checkPrefix(ctx context.Context, r *plumbing.Repository, remote ref.Name) error {
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return err
	}
	tags, err := r.Refs.Tags(ctx)
	if err != nil {
		return err
	}
	for _, b := range branches {
		if strings.HasPrefix(string(b.Name), string(remote)+"/") {
			return fmt.Errorf("remote %s: %w: there is a branch %s", remote, ref.ErrExists, b.Name)
		}
	}
	for _, t := range tags {
		if strings.HasPrefix(string(t.Name), string(remote)+"/") {
			return fmt.Errorf("remote %s: %w: there is a tag %s", remote, ref.ErrExists, t.Name)
		}
	}
	return nil
}

// RemoveRemote removes a remote and its remote-tracking branches, and returns its description.
func (v Service) RemoveRemote(ctx context.Context, name ref.Name) (Info, error) {
	var out Info
	err := v.repo.Update(ctx, "remote", func(c *plumbing.Change) error {
		next, err := v.repo.FreshConfig()
		if err != nil {
			return err
		}
		url, known := next.Remotes[name]
		if !known {
			return fmt.Errorf("remote %q: %w", name, ErrNoRemote)
		}
		out = Info{Name: name, URL: url}
		out.Branches, err = v.repo.Refs.RemoteBranches(ctx, name)
		if err != nil {
			return err
		}
		for _, b := range out.Branches {
			c.SetRemote(b, ref.RemoteBranch{})
		}
		delete(next.Remotes, name)
		next.Upstreams = maps.Clone(next.Upstreams)
		maps.DeleteFunc(next.Upstreams, func(_ string, u plumbing.Upstream) bool { return u.Remote == name })
		c.Config = &next
		return nil
	})
	return out, err
}

// dial opens a repository given by a remote's name, a path or a URL. The returned name is empty if it is not
// a configured remote.
func dial(ctx context.Context, r *plumbing.Repository, remote string) (exchange.Remote, ref.Name, error) {
	remote = cmp.Or(remote, string(DefaultName))
	name, url, err := lookUp(r, remote)
	if err != nil {
		return nil, "", err
	}

	opened, err := openNode(ctx, r, name, url)
	if string(name) != remote && errors.Is(err, ErrNoRemote) {
		// %.0w keeps the cause for errors.Is, and leaves out its text, which speaks only of a path.
		err = fmt.Errorf("%q: %w: no remote has this name, and no repository is at this path%.0w", remote, ErrNoRemote, err)
	}
	return opened, name, err
}

// Dial opens a remote, given by name or path, and checks that it is a clone of the same repository. The name
// is empty if the path is not that of a configured remote.
func Dial(ctx context.Context, r *plumbing.Repository, remote string) (exchange.Remote, ref.Name, error) {
	other, name, err := dial(ctx, r, remote)
	if err != nil {
		return nil, "", err
	}
	home, err := other.Home(ctx)
	if err == nil {
		err = checkLineage(ctx, r, home)
	}
	if err != nil {
		return nil, "", errors.Join(err, other.Close())
	}
	return other, name, nil
}

// lookUp returns the name and URL of a remote, given either. Any other string is returned as a URL without a
// name.
func lookUp(r *plumbing.Repository, remote string) (name ref.Name, url string, err error) {
	c, err := plumbing.ReadConfig(r.FS)
	if url, named := c.Remotes[ref.Name(remote)]; named {
		return ref.Name(remote), url, err
	}
	for _, name := range slices.Sorted(maps.Keys(c.Remotes)) {
		if c.Remotes[name] == remote {
			return name, remote, err
		}
	}
	return "", remote, err
}

// openRemote opens a repository by URL or path.
func openRemote(ctx context.Context, opts plumbing.Options, url string) (exchange.Remote, error) {
	if scheme, _, ok := strings.Cut(url, "://"); ok && scheme != "file" && opts.Dial != nil {
		other, err := opts.Dial(ctx, url)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", url, err)
		}
		if direct, ok := other.(localRemote); ok { // the repository is in an object store
			return localRemote{direct.repo, governance.CallerGate(ctx, direct.repo)}, nil
		}
		return other, nil
	}
	if opts.OpenPath == nil {
		return nil, fmt.Errorf("%q: %w", url, ErrNoRemote)
	}
	other, err := opts.OpenPath(ctx, url)
	if errors.Is(err, plumbing.ErrNoRepository) {
		return nil, fmt.Errorf("%q: %w: %w", url, ErrNoRemote, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%q: %w", url, err)
	}
	return localRemote{other, governance.CallerGate(ctx, other)}, nil
}

// Home returns the Directory and lineage that identify this repository to another.
func (v Service) Home(ctx context.Context) (exchange.Home, error) {
	l, err := v.repo.Ledger(ctx)
	if err != nil {
		return exchange.Home{}, err
	}
	n := l.Directory.Network()
	return exchange.Home{Directory: l.Directory.ID, Lineage: l.Directory.Lineage, Rotates: n != nil && n.RotatingLeaders}, nil
}

// Offer returns the branches and tags for another repository, and records the branches as published.
func (v Service) Offer(ctx context.Context) (exchange.RemoteRefs, error) {
	return offer(ctx, v.repo, nil)
}

// offer is like Offer, but leaves out the branches that only does not name, unless that is empty.
func offer(ctx context.Context, r *plumbing.Repository, only []ref.Name) (out exchange.RemoteRefs, err error) {
	if err := walk.EnsureExecuted(ctx, r); err != nil {
		return exchange.RemoteRefs{}, err
	}
	out.Home, err = Of(r).Home(ctx)
	if err != nil {
		return exchange.RemoteRefs{}, err
	}
	err = r.Publish(ctx, func() (_ []ref.Branch, err error) {
		out.Head, err = r.Refs.Head(ctx)
		if err != nil {
			return nil, err
		}
		out.Branches, err = r.Refs.Branches(ctx)
		if err != nil {
			return nil, err
		}
		out.Branches = slices.DeleteFunc(out.Branches, func(b ref.Branch) bool { return len(only) > 0 && !slices.Contains(only, b.Name) })
		out.Tags, err = r.Refs.Tags(ctx)
		return out.Branches, err
	})
	if err == nil {
		err = r.RefreshConfig() // read the boundary after the refs, which depend on it
	}
	if p := r.Partial(); p != nil && p.Pruned {
		out.Boundary = p.Boundary
	}
	config := r.Config()
	out.Isolation, out.IsEncrypted = config.DefaultIsolation(), r.Cipher() != nil
	return out, err
}
