package provision

import (
	"cmp"
	"context"
	"fmt"

	"aergo/internal/hint"
	"aergo/net/transfer"
	"aergo/ops/access"
	"aergo/ops/rewrite"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

// EditBranch deletes or renames a branch on behalf of the given identity, by the rules of
// sharing.ApplyBranchEdit. The repository's operation log records the identity.
func (s *Service) EditBranch(ctx context.Context, who object.Identity, repository string, req repo.BranchEdit) (ref.Branch, error) {
	b, err := s.host.EditBranch(ctx, who, repository, req)
	s.logEdit("branch", err, who, "repository", repository, "branch", string(req.Branch), "to", string(req.NewName))
	return b, err
}

// Delete deletes a repository at the request of one of its administrators. It refuses if the repository has a
// protected branch.
func (s *Service) Delete(ctx context.Context, who object.Identity, repository string) error {
	err := s.move(ctx, who, repository, "")
	s.logEdit("repository", err, who, "repository", repository, "to", "")
	return err
}

// Rename renames a repository for one of its administrators. The name determines quotas and read access, so
// the caller must also be allowed to create repositories.
func (s *Service) Rename(ctx context.Context, who object.Identity, repository, name string) error {
	err := transfer.CheckRepository(name)
	if err == nil {
		err = s.move(ctx, who, repository, name)
	}
	s.logEdit("repository", err, who, "repository", repository, "to", name)
	return err
}

func (s *Service) logEdit(kind string, err error, who object.Identity, attributes ...any) {
	log := s.host.Log().With("identity", who.Name, "key", fmt.Sprintf("%x", who.Key[:4]))
	if err != nil {
		log.Warn("cannot delete or rename a "+kind, append(attributes, "error", err)...)
		return
	}
	log.Info("deleted or renamed a "+kind, attributes...)
}

// move renames a repository, or deletes it if name is empty. It writes to the audit log before it makes the
// change, so that no crash can hide the change.
func (s *Service) move(ctx context.Context, who object.Identity, repository, name string) error {
	err := s.host.Use(ctx, repository, func(r *repo.Repo) error { return s.checkMove(ctx, who, repository, r, name == "") })
	if err != nil {
		return err
	}
	verb, words := "delete", "deleted the repository"
	if name != "" {
		if _, err := s.creator(ctx, who.Key); err != nil {
			return err
		}
		verb, words = "rename", "renamed the repository to "+name
	}

	record := func(words string) error {
		return s.registry.RecordRepository(context.WithoutCancel(ctx), who.Name, repository, verb, words)
	}
	isRecorded := false
	err = s.host.Move(ctx, repository, name, func() error {
		err := record(words)
		isRecorded = err == nil
		return err
	})
	if err != nil && isRecorded {
		_ = record("failed to " + verb + " the repository") // the daemon's log has the error in any case
	}
	return err
}

// checkMove returns an error unless the identity may delete or rename a repository. For an identity without
// read access, the error says that the repository does not exist.
func (s *Service) checkMove(ctx context.Context, who object.Identity, repository string, r *repo.Repo, deletes bool) error {
	if may, err := s.host.MayRead(ctx, who, repository, r); err != nil || !may {
		return cmp.Or(err, fmt.Errorf("%q: %w", repository, repo.ErrNoRepository))
	}
	d, err := r.Inside().CurrentDirectory(ctx)
	switch {
	case err != nil:
		return err
	case !access.Allows(d, who.Key, access.Administer, access.AllBranches, r.Inside().Now()):
		return hint.With(fmt.Errorf("%w: %s is not an administrator of %s", repo.ErrNotPermitted, who.Name, repository),
			"ask one of its administrators, whom aergo directory lists")
	case d.Network() != nil:
		return fmt.Errorf("%s: %w: delegates run it, and only the host's operator can remove this node", repository, rewrite.ErrShared)
	case deletes && len(d.Protections()) > 0:
		// The message names the way out, since a client on another machine gets no hint.
		const text = "%s: %w: its branch %s is protected, until its rule for proposals requires 0 approvals"
		return hint.With(fmt.Errorf(text, repository, rewrite.ErrShared, d.Protections()[0].Branch),
			"first remove the protection: on the repository's Proposals page, require 0 approvals")
	}
	return nil
}

// manageRoutes returns the routes that delete and rename branches and repositories. The routes for
// repositories belong to the host as a whole, because a route that belongs to a repository would keep the
// repository open while it is deleted or renamed.
func (s *Service) manageRoutes() []gateway.Route {
	return []gateway.Route{
		{Name: "branch-delete", Post: true, Handle: echoing(s.deleteBranch)},
		{Name: "branch-rename", Post: true, Handle: echoing(s.renameBranch)},
		{Name: "repository-delete", Host: true, Post: true, Handle: echoing(s.deleteRepository)},
		{Name: "repository-rename", Host: true, Post: true, Handle: echoing(s.renameRepository)},
	}
}

// The request bodies of the delete and rename routes, which the responses echo.
type (
	deleteRequest struct {
		Name  string `json:"name"`
		Force bool   `json:"force,omitempty"` // only for a branch
	}
	renameRequest struct {
		Name string `json:"name"`
		To   string `json:"to"`
	}
)

// echoing returns a handler that passes the request of a signed-in caller to fn, and answers with it.
func echoing[T any](fn func(*gateway.Visit, T) error) func(*gateway.Visit) (gateway.Answer, error) {
	return func(v *gateway.Visit) (gateway.Answer, error) {
		if err := v.RequireSignIn(); err != nil {
			return gateway.Answer{}, err
		}
		var req T
		if err := v.Decode(&req); err != nil {
			return gateway.Answer{}, err
		}
		return gateway.JSON(req), fn(v, req)
	}
}

func (s *Service) deleteBranch(v *gateway.Visit, req deleteRequest) error {
	_, err := s.EditBranch(v.Context(), v.Who(), v.Name(), repo.BranchEdit{Branch: ref.Name(req.Name), Force: req.Force})
	return err
}

func (s *Service) renameBranch(v *gateway.Visit, req renameRequest) error {
	if err := ref.Name(req.To).Check(); err != nil { // an empty name would delete the branch
		return err
	}
	_, err := s.EditBranch(v.Context(), v.Who(), v.Name(), repo.BranchEdit{Branch: ref.Name(req.Name), NewName: ref.Name(req.To)})
	return err
}

func (s *Service) deleteRepository(v *gateway.Visit, req deleteRequest) error {
	return s.Delete(v.Context(), v.Who(), req.Name)
}

func (s *Service) renameRepository(v *gateway.Visit, req renameRequest) error {
	return s.Rename(v.Context(), v.Who(), req.Name, req.To)
}
