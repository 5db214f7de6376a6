package contracts

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ledgers"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/contract/languages"
	"aergo/ops/contracts"
	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table"
	"aergo/table/value"
)

// Call returns the command aergo call.
func (a Commands) Call() *cobra.Command {
	var req repo.CallRequest
	var quotes, showsNeighbours bool
	c := &cobra.Command{
		Use:   "call CONTRACT.FUNCTION [ARGUMENT...]",
		Short: "Call a function of a contract",
		Long: `Call a function of a contract. Its changes stay uncommitted until you run aergo
commit. Every clone and every merge runs the call again; if the contract or a
table's rule refuses it in a merge, the call is excluded and reported.

A function that writes nothing prints its result and changes nothing. For a
parameter of type FILE, write @PATH; the file's content is stored with the call.`,
		Example:     "  aergo call bank.transfer a c 50\n  aergo call --dry-run bank.transfer a c 50\n  aergo call --dry-run --at v1 bank.interest 2.5",
		Args:        cli.ExpectArgs(1, -1),
		Annotations: cli.LeavesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) error {
			contract, function, ok := languages.CutName(args[0])
			if !ok || contract == "" || function == "" {
				return cli.Usagef("write aergo call CONTRACT.FUNCTION; aergo contract lists the contracts", "%q is not of the form CONTRACT.FUNCTION", args[0])
			}
			req.Call, req.Words = table.Call{Contract: contract, Function: function, Steps: req.Steps}, args[1:]
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.call(c.Context(), r, req, quotes, showsNeighbours) })
		},
	}
	c.Flags().BoolVarP(&req.DryRun, "dry-run", "n", false, "only show what the call would do")
	c.Flags().BoolVar(&req.Record, "record", false, "record the call even if it writes nothing, so that its result can be proved")
	c.Flags().BoolVar(&quotes, "quote", false, "first quote or renew the rows of linked ledgers that it reads")
	c.Flags().BoolVar(&showsNeighbours, "neighbours", false, "with --quote, let the proofs reveal neighbouring rows")
	c.Flags().Uint64Var(&req.Steps, "steps", 0, "allow the call at most `STEPS` steps")
	a.RevisionFlag(c, &req.At, "run as of `REV`; only with --dry-run, or for a function that writes nothing")
	c.MarkFlagsMutuallyExclusive("quote", "dry-run")
	c.MarkFlagsMutuallyExclusive("quote", "at")
	return c
}

func (a Commands) call(ctx context.Context, r repo.API, req repo.CallRequest, quotes, showsNeighbours bool) error {
	isHistorical := req.At != "" && !req.DryRun
	if isHistorical && !isReadOnly(ctx, r, req) {
		return errPast()
	}
	if err := a.storeFiles(ctx, r, &req); err != nil {
		return err
	}
	if quotes {
		if err := ledgers.New(a.App).Supply(ctx, r, req, showsNeighbours); err != nil {
			return err
		}
	}
	effective := req
	effective.DryRun = req.DryRun || req.At != ""
	effective.Trace = req.DryRun
	done, err := r.Call(ctx, effective)
	if done.Refusal != "" {
		return a.printRefusal(ctx, r, req, done)
	}
	if isHistorical && err == nil && !done.IsAnswer { // the function called another contract, which writes
		return errPast()
	}
	if errors.Is(err, edit.ErrNoFunction) {
		return suggestFunction(ctx, r, req, err)
	}
	if err != nil {
		return err
	}
	return a.printCalled(req, done)
}

// suggestFunction adds a hint to err if the contract has a public function whose name is like the called one.
func suggestFunction(ctx context.Context, r repo.API, req repo.CallRequest, err error) error {
	c, failed := r.Contract(ctx, req.Contract, req.At)
	if failed != nil {
		return err
	}
	offered, failed := c.Describe()
	if failed != nil || offered.Function(req.Function) != nil {
		return err
	}

	var names []string
	for _, f := range offered.Functions {
		if !f.Private {
			names = append(names, f.Name)
		}
	}
	if meant, ok := ui.Suggest(req.Function, names); ok {
		return cli.WithHint("did you mean "+req.Contract+"."+meant+"?", err)
	}
	return err
}

// printCalled prints the result of a read-only call, or the effects that a call has had or, with --dry-run,
// would have.
func (a Commands) printCalled(req repo.CallRequest, done repo.CallResult) error {
	if a.UI.JSON || done.IsAnswer && !req.DryRun {
		return a.UI.Result(shape.OfCallResult(done), "%s\n", ui.Clean(cli.Plain(done.Result)))
	}

	name, returns := ui.Clean(req.Contract+"."+req.Function), ""
	if value.KindOf(done.Result) != value.KindNull {
		returns = ": it returns " + ui.Clean(cli.Plain(done.Result))
	}
	if req.DryRun {
		a.UI.Printf("%s would be called%s\n", name, returns)
	} else {
		a.UI.MuteIfQuiet()
		a.UI.Printf("Called %s on %s (%s)%s\n", name, done.Branch, cli.Uncommitted(done.Pending), returns)
	}

	for _, e := range done.Events {
		a.UI.Printf("%s\n", cli.EventLine(e))
	}
	if req.DryRun || a.UI.Verbose {
		for _, d := range done.Changes {
			if err := tables.New(a.App).PrintDifference(d); err != nil {
				return err
			}
		}
	}
	a.printTrace(done)
	return nil
}

func errPast() error {
	return cli.Usagef("add --dry-run to see what the call would have done then, or leave out --at",
		"call: a call with --at runs on an earlier commit, so it cannot make changes")
}

// isReadOnly reports whether the called function exists and writes nothing itself. Other contracts that it
// calls may still write.
func isReadOnly(ctx context.Context, r repo.API, req repo.CallRequest) bool {
	c, err := r.Contract(ctx, req.Contract, req.At)
	if err != nil || req.Record || c.Language == languages.First {
		return false
	}
	offered, err := c.Describe()
	return err == nil && contracts.MayBeReadOnly(offered.Function(req.Function))
}
