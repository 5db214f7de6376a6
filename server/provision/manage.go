package provision

import (
	"cmp"
	"context"
	"fmt"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/net/transfer"
	"aergo/ops/admin"
	"aergo/ops/rewrite"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
)

// EditBranch deletes or renames a branch for somebody, by the rules of remotebranch.Apply. The repository's
// operation log records who did it.
func (s *Service) EditBranch(ctx context.Context, who object.Identity, repository string, req repo.BranchEdit) (ref.Branch, error) {
	b, err := s.host.EditBranch(ctx, who, repository, req)
	s.logEdit("branch", err, who, "repository", repository, "branch", string(req.Branch), "to", string(req.NewName))
	return b, err
}

// Delete deletes a repository for one of its administrators, unless it has a protected branch.
func (s *Service) Delete(ctx context.Context, who object.Identity, repository string) error {
	err := s.move(ctx, who, repository, "")
	s.logEdit("repository", err, who, "repository", repository, "to", "")
	return err
}

// Rename renames a repository for one of its administrators. The name decides on quotas and on who may read,
// so the caller must also be allowed to create repositories.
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
		log.Warn("cannot delete or rename a "+kind, append(attributes, "error", err.Error())...)
		return
	}
	log.Info("deleted or renamed a "+kind, attributes...)
}

// move renames a repository, or deletes it if name is empty. The audit log has the change before it happens,
// so that no crash can hide it.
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
		if people := service.Find[People](s.host.Services()); people != nil {
			return people.RecordRepository(context.WithoutCancel(ctx), who.Name, repository, verb, words)
		}
		return nil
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

// checkMove fails unless somebody may delete or rename a repository. To a person who may not read it, there
// is no such repository.
func (s *Service) checkMove(ctx context.Context, who object.Identity, repository string, r *repo.Repo, deletes bool) error {
	if may, err := s.host.MayRead(ctx, who, repository, r); err != nil || !may {
		return cmp.Or(err, fmt.Errorf("%q: %w", repository, repo.ErrNoRepository))
	}
	d, err := admin.CurrentDirectory(ctx, r.Inside())
	switch {
	case err != nil:
		return err
	case d.Permission(who.Key, directory.AnyBranch, r.Inside().Now()) < directory.Admin:
		return hint.With(fmt.Errorf("%w: %s is not an administrator of %s", repo.ErrNotPermitted, who.Name, repository),
			"ask one of its administrators, whom aergo directory lists")
	case d.Network() != nil:
		return fmt.Errorf("%s: %w: delegates run it, and only the host's operator can remove this node", repository, rewrite.ErrShared)
	case deletes && len(d.Protections()) > 0:
		return fmt.Errorf("%s: %w: its branch %s is protected", repository, rewrite.ErrShared, d.Protections()[0].Branch)
	}
	return nil
}

// manageRoutes are the routes that delete and rename. Those for repositories belong to the host, because a
// repository's own route keeps it open.
func (s *Service) manageRoutes() []gateway.Route {
	return []gateway.Route{
		{Name: "branch-delete", Post: true, Handle: s.deleteBranch},
		{Name: "branch-rename", Post: true, Handle: s.renameBranch},
		{Name: "repository-delete", Host: true, Post: true, Handle: s.deleteRepository},
		{Name: "repository-rename", Host: true, Post: true, Handle: s.renameRepository},
	}
}

// deletion and renaming are what the routes take, and answer.
type (
	deletion struct {
		Name  string `json:"name"`
		Force bool   `json:"force,omitempty"` // only for a branch
	}
	renaming struct {
		Name string `json:"name"`
		To   string `json:"to"`
	}
)

func decodeSignedIn(v gateway.Visit, asked any) error {
	if err := v.RequireSignIn(); err != nil {
		return err
	}
	return v.Decode(asked)
}

func (s *Service) deleteBranch(v gateway.Visit) (gateway.Answer, error) {
	var asked deletion
	if err := decodeSignedIn(v, &asked); err != nil {
		return gateway.Answer{}, err
	}
	_, err := s.EditBranch(v.Context(), v.Who(), v.Name(), repo.BranchEdit{Branch: ref.Name(asked.Name), Force: asked.Force})
	return gateway.JSON(asked), err
}

func (s *Service) renameBranch(v gateway.Visit) (gateway.Answer, error) {
	var asked renaming
	if err := decodeSignedIn(v, &asked); err != nil {
		return gateway.Answer{}, err
	}
	if err := ref.Name(asked.To).Check(); err != nil { // an empty name would delete the branch
		return gateway.Answer{}, err
	}
	_, err := s.EditBranch(v.Context(), v.Who(), v.Name(), repo.BranchEdit{Branch: ref.Name(asked.Name), NewName: ref.Name(asked.To)})
	return gateway.JSON(asked), err
}

func (s *Service) deleteRepository(v gateway.Visit) (gateway.Answer, error) {
	var asked deletion
	if err := decodeSignedIn(v, &asked); err != nil {
		return gateway.Answer{}, err
	}
	return gateway.JSON(asked), s.Delete(v.Context(), v.Who(), asked.Name)
}

func (s *Service) renameRepository(v gateway.Visit) (gateway.Answer, error) {
	var asked renaming
	if err := decodeSignedIn(v, &asked); err != nil {
		return gateway.Answer{}, err
	}
	return gateway.JSON(asked), s.Rename(v.Context(), v.Who(), asked.Name, asked.To)
}
