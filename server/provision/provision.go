// Package provision lets people create repositories on a host from their own machines, through an HTTP route
// or a web form. The daemon's identity owns such a repository and signs its blocks, and the person who asked
// for the repository administers it.
//
// Only the people who are registered on the host, and the identities that the operator names, may create
// repositories. The package never connects to another address. It also deletes and renames repositories and
// branches for authorized callers.
package provision

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/net/transfer"
	"aergo/ops/backup"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/ops/sharing"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/server/daemon/service"
	"aergo/server/daemon/setting"
	"aergo/server/people"
	"aergo/server/people/signin"
	"aergo/server/quota"
)

// Service makes repositories. It is a service.Service.
type Service struct {
	Creators []string // each is NAME=KEY

	host     service.Host
	people   *signin.Service
	registry *people.Registry
}

// Settings implements service.Configurable.
func (s *Service) Settings() []setting.Setting {
	return []setting.Setting{
		{Name: "creators", Help: "let `NAME=KEY` create repositories, as the daemon's own identity can; may be repeated", Into: &s.Creators},
	}
}

// Check implements service.Configurable.
func (s *Service) Check() error {
	for _, typed := range s.Creators {
		if _, err := parseCreator(typed); err != nil {
			return setting.Invalidf("creators", "%q is not NAME=KEY, with a key as aergo directory key prints it: %v", typed, err)
		}
	}
	return nil
}

func parseCreator(typed string) (object.Identity, error) {
	name, digits, _ := strings.Cut(typed, "=")
	public, err := key.ParsePublic(digits)
	if err != nil {
		return object.Identity{}, err
	}
	return object.Identity{Name: name, Key: public}, key.CheckName(name)
}

// Start implements service.Service.
func (s *Service) Start(host service.Host) error {
	s.host, s.people = host, service.Find[*signin.Service](host.Services())
	s.registry = s.people.Registry()
	host.Show(s.part())
	return nil
}

// creator returns the identity of a key's holder if the holder may create repositories, and otherwise an
// error that wraps transfer.ErrNoCreator. Any current key of an active person may. For a registered person,
// the daemon's settings do not count.
func (s *Service) creator(ctx context.Context, k key.Public) (object.Identity, error) {
	if owner, err := s.host.Owner(ctx); err == nil && owner.Key == k {
		return owner, nil
	}

	if p, _ := s.registry.ByKey(k); p != nil { // an unreadable registry knows nobody
		if !p.Has(k) {
			return object.Identity{}, fmt.Errorf("%s %w", p.Name, transfer.ErrNoCreator)
		}
		return object.Identity{Name: p.Name, Key: k}, nil
	}

	for _, typed := range s.Creators {
		if who, err := parseCreator(typed); err == nil && who.Key == k {
			return who, nil
		}
	}
	return object.Identity{}, fmt.Errorf("the key %s %w", k.Short(), transfer.ErrNoCreator)
}

// holdsKey reports whether the host stores the private key of k for a person.
func (s *Service) holdsKey(k key.Public) bool {
	p, _ := s.registry.ByKey(k)
	return p != nil && p.Kept && p.Key == k
}

// Create creates a repository for the holder of a key. The repository is a clone of from, with all its
// branches, tags and files, its successor if from is a transfer.Origin, or empty if from is nil. If Create
// fails, it leaves nothing behind. The error wraps transfer.ErrNoCreator or transfer.ErrTaken, among others.
// A copy replaces an unused repository of the same person.
func (s *Service) Create(ctx context.Context, k key.Public, name string, from repo.Remote) error {
	who, err := s.creator(ctx, k)
	switch {
	case err != nil:
	case from != nil && s.isUnused(ctx, who, name):
		err = s.replace(ctx, who, name, from)
	default:
		err = s.createFor(ctx, who, name, from)
	}

	if err != nil {
		s.host.Log().Warn("cannot create a repository", "repository", name, "identity", who.Name, "key", k.Short(), "error", err)
		return err
	}
	s.host.Log().Info("created", "repository", name, "identity", who.Name, "key", k.Short())
	return nil
}

// isUnused reports whether a repository is still empty, and who may delete it.
func (s *Service) isUnused(ctx context.Context, who object.Identity, name string) (is bool) {
	err := s.host.Use(ctx, name, func(r *repo.Repo) (err error) {
		if err := s.checkMove(ctx, who, name, r, true); err != nil {
			return err
		}
		is, err = sharing.IsUnused(ctx, r.Inside())
		return err
	})
	return is && err == nil
}

// replace puts a clone in the place of an unused repository, whose first block no other history can follow.
func (s *Service) replace(ctx context.Context, who object.Identity, name string, from repo.Remote) error {
	return s.host.Replace(ctx, name, s.filler(ctx, who, from), func() error {
		if !s.isUnused(ctx, who, name) { // the upload has taken a while
			return fmt.Errorf("%q %w", name, transfer.ErrTaken)
		}
		return s.Delete(ctx, who, name)
	})
}

// createFor creates a repository within the caller's quota. The daemon's own identity has no quota.
func (s *Service) createFor(ctx context.Context, who object.Identity, name string, from repo.Remote) error {
	if owner, _ := s.host.Owner(ctx); owner.Key != who.Key {
		done, err := service.Find[*quota.Service](s.host.Services()).Reserve(who.Name)
		if err != nil {
			return err
		}
		defer done()
	}

	return s.host.Create(ctx, name, s.filler(ctx, who, from))
}

// filler returns the function that makes a person's repository in a folder.
func (s *Service) filler(ctx context.Context, who object.Identity, from repo.Remote) func(billy.Filesystem, repo.Options) error {
	return func(folder billy.Filesystem, opts repo.Options) error {
		if err := s.populate(ctx, folder, opts, who, from); err != nil {
			return err
		}
		return quota.RecordCreator(folder, who.Name)
	}
}

// populate makes the repository in a folder.
func (s *Service) populate(
	ctx context.Context, folder billy.Filesystem, opts repo.Options, who object.Identity, from repo.Remote,
) (err error) {
	opts.Who, opts.Args = who.Name, []string{sharing.CreateCommand}
	isKept := s.holdsKey(who.Key)
	if origin, ok := from.(transfer.Origin); ok {
		how := repo.Succession{KeepsOwner: true, Administrator: who, IsKept: isKept, IsTeam: s.registry.IsTeam}
		r, err := repo.Succeed(ctx, folder, opts, from, how)
		if err != nil {
			return err
		}
		return errors.Join(backup.MarkRestore(folder, origin.BackedUp), r.Close())
	}

	var r *repo.Repo
	var cloned repo.CloneResult
	if from == nil {
		r, err = repo.Init(ctx, folder, opts)
	} else {
		opts.Dial = func(context.Context, string) (repo.Remote, error) { return from, nil }
		r, cloned, err = repo.Clone(ctx, folder, opts, repo.CloneRequest{From: "creator://" + who.Name})
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()

	if from != nil {
		if err := detach(ctx, r, cloned); err != nil {
			return err
		}
	}
	return sharing.MakeAdministrator(ctx, r.Inside(), who, isKept)
}

// detach makes a clone independent of its source, which the host cannot reach.
func detach(ctx context.Context, r *repo.Repo, cloned repo.CloneResult) error {
	if blobstore.IsIncomplete(r.Inside()) {
		return hint.With(fmt.Errorf("some files were not received: %w", blobstore.ErrNotHere),
			"fetch the missing files in the source repository with aergo pull, and try again")
	}
	if _, err := r.RemoveRemote(ctx, remote.DefaultName); err != nil {
		return err
	}

	for _, b := range cloned.Branches {
		if b.Name == cloned.Branch || b.Name == plumbing.ProposalsBranch {
			continue
		}
		if _, err := r.CreateBranch(ctx, b.Name, b.Head.String()); err != nil {
			return err
		}
	}
	return nil
}
