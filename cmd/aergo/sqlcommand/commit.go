package sqlcommand

import (
	"context"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/repo"
)

// committer makes aergo_commit prepare its commit as aergo commit does. Otherwise the saved bytes of an added
// file would publish the values that SQL has replaced since.
type committer struct {
	repo.API
	app *cli.App
}

func (c committer) Commit(ctx context.Context, req repo.CommitRequest) (repo.CommitResult, error) {
	if err := tables.New(c.app).RenewSaved(ctx, c.API, false); err != nil {
		return repo.CommitResult{}, err
	}
	return c.API.Commit(ctx, req)
}
