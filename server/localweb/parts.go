package localweb

import (
	"context"
	"sync"

	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/server/gateway"
	"aergo/server/gateway/networkpage"
	"aergo/server/review"
	"aergo/server/sheets"
	"aergo/server/workspace"
)

// parts returns the pages that other packages contribute.
func (s *Server) parts() []gateway.Part {
	work := workspace.Options{As: s.runCommand, Clone: &s.opts.Clone, Locks: new(sync.Map)}
	parts := []gateway.Part{
		sheets.Part(sheets.Options{As: s.asCaller, Local: true, Keys: work}),
		review.Part(s.review),
		workspace.Part(work),
		networkpage.Part(s.network),
	}
	if s.opts.Create != nil {
		parts = append(parts, workspace.Start{Name: s.opts.Name, Folder: s.opts.Clone.Folder, Create: s.create}.Part())
	}
	return parts
}

func (s *Server) create(ctx context.Context, address string) error {
	s.editing.Lock()
	defer s.editing.Unlock()
	return s.opts.Create(ctx, address)
}

// network returns the status of the repository's consensus network. It uses the same API as commands do, so
// that it reaches the daemon if the repository is a node. It changes nothing, so guests may call it.
func (s *Server) network(v *gateway.Visit) (n repo.NetworkInfo, err error) {
	err = s.edit(v.Context(), v.Name(), func(r repo.API) error {
		n, err = r.Network(v.Context())
		return err
	})
	return n, err
}

// asCaller runs fn with a repository that signs with the visitor's key, whether the visitor is the owner or a
// guest.
func (s *Server) asCaller(v *gateway.Visit, _ string, fn func(*plumbing.Repository, repo.API) error) error {
	r := v.Repository().Inside()
	opts := r.Opts
	opts.Identity = s.signerOf(v.Who())
	return s.runCommand(v, "", func(api repo.API) error { return fn(r.WithOptions(opts, r.Config()), api) })
}

// review runs an action on a proposal. It goes through v.Edit, which refuses guests, so no guest can sign the
// action as the owner.
func (s *Server) review(v *gateway.Visit, fn func(repo.API) error) error {
	return v.Edit(s.thenWriteFiles(v, fn))
}

// runCommand makes a change with the visitor's key. The caller has checked the rights.
func (s *Server) runCommand(v *gateway.Visit, command string, fn func(repo.API) error) error {
	return s.run(v.Context(), s.signerOf(v.Who()), command, s.thenWriteFiles(v, fn))
}

func (s *Server) thenWriteFiles(v *gateway.Visit, fn func(repo.API) error) func(repo.API) error {
	return func(api repo.API) error {
		err := fn(api)
		if err == nil && s.opts.Committed != nil {
			s.opts.Committed(context.WithoutCancel(v.Context()), api)
		}
		return err
	}
}
