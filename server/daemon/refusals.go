package daemon

import (
	"context"
	"errors"
	"net/http"

	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
	"aergo/server/postgres"
	"aergo/server/postgres/database"
	"aergo/table/execution"
)

// A change that a rule refuses leaves no trace in a ledger, so each place where the daemon accepts changes
// reports such refusals to the daemon's services.

func isRuleViolation(err error) bool {
	return errors.Is(err, edit.ErrBreaksRule) || errors.Is(err, edit.ErrContractRefuses) ||
		errors.Is(err, execution.ErrResolver) || errors.Is(err, plumbing.ErrProtected)
}

// reportPeerRefusal reports a failed push or submission to the services, if it came from a peer and broke a
// rule.
func (s servedRepo) reportPeerRefusal(ctx context.Context, branch ref.Name, failed error) {
	if !isRuleViolation(failed) || s.peer == "" {
		return
	}
	_ = s.d.repositories.Use(ctx, s.name, func(r *repo.Repo) error {
		who, err := peerName(ctx, r, s.who)
		if err == nil {
			service.Report(s.d.hosting, service.Trouble{Kind: service.Refused, Repository: s.name, Branch: branch, Who: who, Err: failed})
		}
		return err
	})
}

// reportRequestRefusal is like servedRepo.reportPeerRefusal for a request to the gateway.
func (d *Daemon) reportRequestRefusal(r gateway.Report) {
	if isRuleViolation(r.Err) && r.Method != http.MethodGet && r.Repository != "" && r.Who.Name != "" {
		service.Report(d.hosting, service.Trouble{Kind: service.Refused, Repository: r.Repository, Who: r.Who.Name, Err: r.Err})
	}
}

// reportStatementRefusal is like servedRepo.reportPeerRefusal for a client of Postgres.
func (d *Daemon) reportStatementRefusal(r postgres.Report) {
	if !isRuleViolation(r.Err) {
		return
	}
	if name := d.findDatabase(r.Database); name.Repository != "" {
		service.Report(d.hosting,
			service.Trouble{Kind: service.Refused, Repository: name.Repository, Branch: name.Branch, Who: r.User, Err: r.Err})
	}
}

// findDatabase returns the reading of a database's name whose repository exists, or the zero Name.
func (d *Daemon) findDatabase(typed string) database.Name {
	return lists.First(database.ParseName(typed), func(name database.Name) bool {
		return d.repositories.Check(name.Repository) == nil
	})
}
