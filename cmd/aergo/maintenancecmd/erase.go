package maintenancecmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/contract/link"
	"aergo/repo"
)

// ErasedJSON is what erase has removed.
type ErasedJSON struct {
	Tags   []string `json:"tags"` // the signed records
	Values uint64   `json:"values"`
	Blocks uint64   `json:"blocks"`               // that can no longer be executed
	Here   bool     `json:"here_alone,omitempty"` // the network that runs the repository has the values still
}

// Erase returns the command aergo erase.
func (a Commands) Erase() *cobra.Command {
	var reason string
	c := &cobra.Command{
		Use:   "erase TABLE KEY [FIELD...]",
		Short: "Erase a row's earlier values from the whole history",
		Long: `Erase the values that fields of a row have had, all fields if none is named, from every branch,
and from every clone that pulls. What they have now on the branch that is checked out stays:
change or delete it first.

This cannot be undone. A signed tag says what was erased, when, by whom and why; "erased: " and
the reason replace the value. Its hash stays, and a short value can be guessed from that, so
change a leaked password anyway.`,
		Example: "  aergo put accounts ada note='call back' && aergo commit -m 'No password here'\n  aergo erase accounts ada note --reason 'a password was pasted'",
		Args:    cli.ExpectArgs(2, -1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			return a.erase(ctx, r, repo.EraseRequest{Table: args[0], Key: args[1], Fields: args[2:], Reason: reason})
		}),
	}
	c.Flags().StringVar(&reason, "reason", "", "`TEXT` that replaces the value")
	_ = c.MarkFlagRequired("reason")
	return c
}

func (a Commands) erase(ctx context.Context, r repo.API, req repo.EraseRequest) error {
	e, err := r.Erase(ctx, req)
	if err != nil {
		return err
	}
	if name, _, hasDot := strings.Cut(req.Table, "."); hasDot {
		if _, err := r.Get(ctx, link.Table, name, ""); err == nil {
			a.UI.Note("the proofs by which the row was quoted still have its values: calls are never changed")
		}
	}
	out := ErasedJSON{[]string{}, e.Values, e.Blocks, e.Here}
	for _, name := range e.Tags {
		out.Tags = append(out.Tags, string(name))
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(out)
	}
	a.UI.Printf("Erased %s from %s; tag %s says so\n", cli.Count(e.Values, "value", ""), cli.Count(e.Blocks, "block", ""), out.Tags[0])
	if e.Here {
		a.UI.Printf("Only this clone is affected: to erase them in its network, run the command in the folder of a delegate\n")
	}
	return nil
}
