package sheets

import (
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
)

// Service adds sheets to a daemon's pages. To edit, a caller must be allowed to write or propose, and needs a
// key that the daemon holds.
type Service struct {
	// Keys, if set, returns the value of Options.Keys.
	Keys func(service.Host) KeyRemover
}

// Start implements service.Service.
func (s Service) Start(host service.Host) error {
	as := func(v *gateway.Visit, operation string, fn func(*plumbing.Repository, repo.API) error) error {
		return host.UseAPIAs(v.Context(), v.Who(), v.Name(), operation, func(r *repo.Repo, api repo.API) error { return fn(r.Inside(), api) })
	}
	signs := func(v *gateway.Visit) error {
		return as(v, "edit", func(*plumbing.Repository, repo.API) error { return nil })
	}

	opts := Options{As: as, Signs: signs}
	if s.Keys != nil {
		opts.Keys = s.Keys(host)
	}
	host.Show(Part(opts))
	return nil
}
