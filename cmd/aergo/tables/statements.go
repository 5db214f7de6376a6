package tables

import (
	"context"

	"aergo/cmd/aergo/ui"
	"aergo/repo"
)

// PrintStatements prints the recorded statements between two states, and reports whether there are any.
func (a Commands) PrintStatements(ctx context.Context, r repo.API, from, to string) (bool, error) {
	all, err := r.Statements(ctx, from, to)
	if err != nil {
		return false, err
	}
	for _, s := range all {
		if !a.UI.JSON {
			a.UI.Printf("%s %s\n", a.UI.Paint(ui.Faint, "recorded:"), s.String())
		} else if err := a.UI.PrintJSON(s); err != nil {
			return false, err
		}
	}
	return len(all) > 0, nil
}
