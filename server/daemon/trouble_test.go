package daemon

import (
	"io/fs"
	"log/slog"
	"syscall"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/mirror"
)

// troubleCollector is a service that sends each reported trouble to its channel.
type troubleCollector chan service.Trouble

func (troubleCollector) Start(service.Host) error { return nil }

func (all troubleCollector) OnTrouble(t service.Trouble) { all <- t }

// Failures that leave no trace in a ledger are reported to the services that listen for them. Their further
// delivery is tested in server/notify/dispatcher.
func TestTroublesAreReported(t *testing.T) {
	t.Parallel()
	w, reports := newWorld(t), make(troubleCollector, 8)
	w.init("shop")
	d := w.start(func(o *Options) {
		service.Find[*mirror.Service](o.Settings.Services).Merges = []string{"shop:master from missing every 1h"}
		o.Settings.Services = append(o.Settings.Services, reports)
	})
	if got := <-reports; got.Kind != service.ScheduleFailed || got.Repository != "shop" || got.Branch != "master" {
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
	if got := <-reports; got.Kind != service.Refused || got.Who != "ada" || got.Branch != "master" {
		t.Errorf("%v is reported as %+v", err, got)
	}
}

// An operator who logs only warnings must learn of a full disk.
func TestFullDiskIsLoggedAsAnError(t *testing.T) {
	full := &fs.PathError{Op: "write", Path: "inboxes/master", Err: syscall.ENOSPC}
	if level := outcomeLevel(t.Context(), full); level != slog.LevelError {
		t.Errorf("a submission that finds the disk full is logged as %v", level)
	}
}
