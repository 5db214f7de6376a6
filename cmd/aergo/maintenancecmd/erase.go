package maintenancecmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/contract/link"
	"aergo/repo"
)

// ErasedJSON is the result of aergo erase.
type ErasedJSON struct {
	Tags   []string `json:"tags"` // the signed records of the erasure
	Values uint64   `json:"values"`
	Blocks uint64   `json:"blocks"`               // blocks that can no longer be executed
	Here   bool     `json:"here_alone,omitempty"` // erased only locally; the network still has the values
}

// Erase returns the command aergo erase.
func (a Commands) Erase() *cobra.Command {
	var reason string
	c := &cobra.Command{
		Use:   "erase TABLE KEY [FIELD...]",
		Short: "Erase a row's earlier values from the whole history",
		Long: `Erase the earlier values of a row's fields, or of all its fields, from every
branch and from every clone that pulls. The current values on this branch stay,
so change or delete them first.

This cannot be undone. A signed tag records what was erased, when, by whom and
why, and each value is replaced by "erased: " and the reason. The value's hash
stays, and a short value can be guessed from it, so change a leaked password
anyway.`,
		Example: "  aergo put accounts ada note='call back' && aergo commit -m 'No password here'\n  aergo erase accounts ada note --reason 'a password was pasted'",
		Args:    cli.ExpectArgs(2, -1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			return a.erase(ctx, r, repo.EraseRequest{Table: args[0], Key: args[1], Fields: args[2:], Reason: reason})
		}),
	}
	c.Flags().StringVar(&reason, "reason", "", "replace the values with the reason `TEXT`")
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
			a.UI.Note("the proofs with which the row was quoted still contain its values, because calls cannot be changed")
		}
	}
	out := ErasedJSON{[]string{}, e.Values, e.Blocks, e.Here}
	for _, name := range e.Tags {
		out.Tags = append(out.Tags, string(name))
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(out)
	}
	a.UI.Printf("Erased %s from %s, recorded in tag %s\n", cli.Count(e.Values, "value", ""), cli.Count(e.Blocks, "commit", ""), out.Tags[0])
	if e.Here {
		a.UI.Printf("Only this clone is affected: to erase them in its network, run the command in the folder of a delegate\n")
	}
	return nil
}
