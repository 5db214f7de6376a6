package sheets

import (
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
)

// Service adds sheets to a daemon's pages. To edit, a caller must be allowed to write or propose, and needs a
// key that the daemon holds.
type Service struct{}

// Start implements service.Service.
func (Service) Start(host service.Host) error {
	as := func(v gateway.Visit, operation string, fn func(*plumbing.Repository, repo.API) error) error {
		return host.UseAPIAs(v.Context(), v.Who(), v.Name(), operation, func(r *repo.Repo, api repo.API) error { return fn(r.Inside(), api) })
	}
	signs := func(v gateway.Visit) error {
		return as(v, "edit", func(*plumbing.Repository, repo.API) error { return nil })
	}

	host.Show(Part(Options{As: as, Signs: signs}))
	return nil
}
