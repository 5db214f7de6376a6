package merging

import (
	"context"

	"aergo/merge"
	"aergo/repo/state"
	"aergo/table/execution"
)

// complete implements merge.Request.Complete.
func (m *job) complete(ctx context.Context, merged state.Tree, write func([]execution.Effect, string) (*merge.Exclusion, error)) error {
	with := func(message string) func([]execution.Effect) (*merge.Exclusion, error) {
		return func(effects []execution.Effect) (*merge.Exclusion, error) { return write(effects, message) }
	}
	if err := m.migrateRows(ctx, merged, with("Migrate the rows of the other side")); err != nil {
		return err
	}
	return m.dropTwins(ctx, merged, with("Keep once the rows that both sides have added"))
}
