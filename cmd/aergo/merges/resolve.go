package merges

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// ResolvedJSON is what resolve prints.
type ResolvedJSON struct {
	Branch string           `json:"branch"`
	Block  object.Hash      `json:"block"`
	Height uint64           `json:"height"`
	Cells  []shape.OpenCell `json:"cells"` // with what they show now, and what is given up
	Done   []shape.Claim    `json:"done"`
	Open   uint64           `json:"open"`
}

// Resolve returns the command aergo resolve.
func (a Commands) Resolve() *cobra.Command {
	var req repo.ResolveRequest
	var sides mergeFlags
	c := &cobra.Command{
		Use:   "resolve TABLE KEY [FIELD] --ours | --theirs | --of NAME | FIELD=VALUE...",
		Short: "Decide between the values that a merge left open",
		Long: `Decide an open cell, or without FIELD all that is open in a row: for the value that the
branch shows, for the other one, for that of an author, or for a new one. The decision is
committed at once and travels with the branch; aergo undo takes it back.

A transaction that waits because of the cell is applied as a whole if it is chosen, and given up
otherwise. Whatever is given up is printed, with its author.

With --schema there is no KEY, and FIELD is a column or a rule of the table.`,
		Example: `  aergo resolve stock pen price --theirs
  aergo resolve stock pen --of ann
  aergo resolve stock pen price=18
  aergo resolve stock --schema price --ours`,
		ValidArgsFunction: a.CompleteRow(1, ""),
		RunE: func(c *cobra.Command, args []string) error {
			req.Side = sides.mode()
			set, err := parseResolveArgs(c, args, &req)
			if err != nil {
				return err
			}
			return a.resolve(c.Context(), req, set)
		},
	}
	f := c.Flags()
	f.BoolVar(&sides.ours, "ours", false, "keep what the branch shows")
	f.BoolVar(&sides.theirs, "theirs", false, "take the other value")
	f.StringVar(&req.Of, "of", "", "take the value of the author, or the transaction, with this `NAME`")
	f.BoolVar(&req.Schema, "schema", false, "decide about the table's columns and rules")
	f.StringVarP(&req.Message, "message", "m", "", "`MESSAGE` that says why")
	c.MarkFlagsMutuallyExclusive("ours", "theirs", "of")
	return c
}

// parseResolveArgs puts the arguments into a request, and returns those that set fields.
func parseResolveArgs(c *cobra.Command, args []string, req *repo.ResolveRequest) (set []string, err error) {
	usage := func(text string) error { return cli.Usagef("usage: "+c.UseLine(), "%s: %s", c.CommandPath(), text) }
	switch {
	case req.Schema && len(args) > 0:
		req.Table, set = args[0], args[1:]
	case len(args) < 2:
		return nil, cli.Usagef("aergo conflicts lists what is open", "%s: name a table and a key", c.CommandPath())
	default:
		req.Table, req.Key, set = args[0], args[1], args[2:]
	}
	if len(set) > 0 && !strings.Contains(set[0], "=") {
		req.Field, set = set[0], set[1:]
	}
	isChosen := req.Side != object.ModeExclude || req.Of != ""
	for _, arg := range set {
		if !strings.Contains(arg, "=") {
			return nil, usage("name one field, or none for the whole row")
		}
	}
	switch {
	case len(set) > 0 && req.Schema:
		return nil, cli.Usagef("aergo schema "+ui.Clean(cli.ShellWord(req.Table))+" redefines a column, which decides it",
			"%s: --schema takes no new values", c.CommandPath())
	case isChosen == (len(set) > 0):
		return nil, usage("give exactly one of --ours, --theirs, --of NAME or FIELD=VALUE")
	case len(set) > 0 && req.Field != "" && !strings.HasPrefix(set[0], req.Field+"=") && !strings.HasPrefix(set[0], req.Field+":="):
		return nil, usage("the value is not for the field that is named")
	}
	return set, nil
}

func (a Commands) resolve(ctx context.Context, req repo.ResolveRequest, set []string) error {
	return a.WithRepository(ctx, func(r repo.API) (err error) {
		if len(set) > 0 {
			if req.Set, err = tables.New(a.App).ReadFields(ctx, r, req.Table, set); err != nil {
				return err
			}
		}
		done, err := r.Decide(ctx, req)
		if err != nil {
			return err
		}
		if a.UI.JSON {
			return a.UI.PrintJSON(ResolvedJSON{
				string(done.Branch), done.Block, done.Height, shape.OfOpenCells(done.Cells), shape.OfClaims(done.Done, ""), done.Open,
			})
		}
		a.printResolved(done)
		return nil
	})
}

func (a Commands) printResolved(done repo.Decision) {
	for _, c := range done.Cells {
		if c.Table == "" {
			continue
		}
		a.UI.Printf("Resolved %s on %s as %s: %s\n",
			ui.Clean(cellTitle(c)), done.Branch, done.Block.Short(), ui.Clean(truncate(versionText(c.Ours, c.Field))))
	}
	a.printClaims("Done", done.Done)
	a.printGivenUp("Given up", done.Cells)
	if done.Open > 0 {
		a.UI.Printf("%s: aergo conflicts\n", LeftOpen(done.Open))
	}
}
