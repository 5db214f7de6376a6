package daemon

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/mirror"
)

// troubles is a service that collects what it hears.
type troubles chan service.Trouble

func (troubles) Start(service.Host) error { return nil }

func (all troubles) OnTrouble(t service.Trouble) { all <- t }

// What no ledger shows reaches the services that listen: server/notify/dispatcher tests what becomes of it.
func TestTroublesAreReported(t *testing.T) {
	t.Parallel()
	w, heard := newWorld(t), make(troubles, 8)
	w.init("shop")
	d := w.start(func(o *Options) {
		service.Find[*mirror.Service](o.Settings.Services).Merges = []string{"shop:master from missing every 1h"}
		o.Settings.Services = append(o.Settings.Services, heard)
	})
	if got := <-heard; got.Kind != service.ScheduleFailed || got.Repository != "shop" || got.Branch != "master" {
		t.Errorf("the schedule's failure is reported as %+v", got)
	}

	must.Do(t, d.hosting.Use(t.Context(), "shop", func(r *repo.Repo) error {
		_, err := r.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})
		return err
	}))
	clone, err := w.clone(d, "ada", "shop")
	must.Do(t, err)
	repotest.Put(t, clone, "nut", "n", 1)
	if _, err = clone.Push(t.Context(), repo.PushRequest{}); err == nil {
		t.Fatal("the push to a protected branch is taken")
	}
	if got := <-heard; got.Kind != service.Refused || got.Who != "ada" || got.Branch != "master" {
		t.Errorf("%v is reported as %+v", err, got)
	}
}
