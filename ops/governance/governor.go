package governance

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/contract/vm"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/table"
	"aergo/table/value"
)

// The functions that a governor may have.
const (
	maySit     = "may_sit"     // (name TEXT) RETURNS BOOLEAN
	mayProduce = "may_produce" // (name TEXT, height INTEGER) RETURNS BOOLEAN
	mayChange  = "may_change"  // (setting TEXT, value TEXT) RETURNS BOOLEAN
	priority   = "priority"    // (name TEXT) RETURNS INTEGER
	mayReceive = "may_receive" // (name TEXT, what TEXT) RETURNS BOOLEAN
)

func governorFunctions() []string {
	names := []string{maySit, mayProduce, priority, mayChange, mayReceive, askDelegates, askSeats, askUnseat, vm.MaySet}
	return append(names, feeFunctions()...)
}

// QuestionSteps is the step limit for one call of a governor's function. It is part of the consensus rules,
// since a function that exceeds it counts as not answering.
const QuestionSteps = 20_000

// ErrDenied says that the governor does not let a delegate make a block.
var ErrDenied = problem.New("charter.denied", "the governing contract assigns the block to another delegate")

// ErrNoAnswer says that a read-only call of a contract has not returned a usable result.
var ErrNoAnswer = errors.New("no answer")

// noAnswerError says why the governor gives no answer. It is the same on every node.
func noAnswerError(why string) error { return problem.Mark(errors.New(why), ErrNoAnswer) }

// governor is the contract that governs a network, together with the snapshot of the ledger on which it runs.
type governor struct {
	name     string
	contract *vm.Contract
	repo     *plumbing.Repository
	state    query.Snapshot
}

// governorAt returns the named contract in the state after head. It returns a noAnswerError if the contract
// is missing, or has none of a governor's functions.
func governorAt(ctx context.Context, r *plumbing.Repository, d *directory.Directory, head branch.Block, name string) (*governor, error) {
	g, err := contractAt(ctx, r, d, head, name)
	functions := slices.Concat(governorFunctions(), termHooks())
	if err == nil && !slices.ContainsFunc(functions, g.hasFunction) {
		return nil, noAnswerError("it has none of the functions " + strings.Join(functions, ", "))
	}
	return g, err
}

// contractAt is like governorAt, but also accepts a contract that has none of a governor's functions.
func contractAt(ctx context.Context, r *plumbing.Repository, d *directory.Directory, head branch.Block, name string) (*governor, error) {
	// The contract's results must not depend on a clock, so a function that reads the time gets the earliest
	// time that the next block can have.
	l := r.NewLedger(r.Store, d)
	next := branch.After(head, head.TimeMillis+1)
	g := &governor{name: name, repo: r, state: query.Snapshot{Ledger: l, Tree: l.CachedState(head), Next: next}}

	runtime, knowsContracts := l.Runtime.(*vm.Runtime)
	if knowsContracts {
		var err error
		if g.contract, err = runtime.Find(branch.NewOverlay(ctx, runtime, g.state.Tree), name); err != nil {
			return nil, err
		}
	}

	if g.contract == nil {
		return nil, noAnswerError("the default branch has no such contract")
	}
	return g, nil
}

func (g *governor) hasFunction(function string) bool { return g.contract.Function(function) != nil }

// call calls a function anonymously and returns its encoded result. The function's writes are discarded.
func (g *governor) call(ctx context.Context, function string, args ...[]byte) ([]byte, error) {
	return g.callWithin(ctx, QuestionSteps, function, args...)
}

// callWithin is like the method call, but limits the contract function to the given number of steps.
func (g *governor) callWithin(ctx context.Context, steps uint64, function string, args ...[]byte) ([]byte, error) {
	call := &table.Call{Contract: g.name, Function: function, Args: args, Steps: steps}
	out, err := edit.TryCall(ctx, g.repo, g.state, call, &directory.Key{})
	if errors.Is(err, edit.ErrRefused) {
		return nil, noAnswerError(fmt.Sprintf("%s: %v", function, err))
	}
	return out.Result, err
}

// callBool calls a function that returns a boolean. The result is true if the function is missing or gives no
// answer.
func (g *governor) callBool(ctx context.Context, function string, args ...[]byte) (bool, error) {
	if !g.hasFunction(function) {
		return true, nil
	}
	answer, err := g.call(ctx, function, args...)
	if err != nil {
		return true, err
	}
	if yes, ok := value.AsBool(answer); ok {
		return yes, nil
	}
	return true, noAnswerError(function + " returned neither true nor false")
}

// filterAllowed calls the governor's function of the given name with the name of each identity in all, and
// returns the identities for which it returns true. If the function fails for any name, or allows no
// identity, filterAllowed returns all identities together with an error.
func (g *governor) filterAllowed(
	ctx context.Context, function string, all []*directory.Identity, more ...[]byte,
) ([]*directory.Identity, error) {
	var allowed []*directory.Identity
	for _, who := range all {
		yes, err := g.callBool(ctx, function, append([][]byte{encodeText(who.Name)}, more...)...)
		if err != nil {
			return all, err
		}
		if yes {
			allowed = append(allowed, who)
		}
	}

	if len(allowed) == 0 {
		return all, noAnswerError(function + " allows no delegate to make blocks")
	}
	return allowed, nil
}

// callInteger calls a function that returns an integer no smaller than least, described to users as what. The
// result is 0 if the function is missing or gives no answer.
func (g *governor) callInteger(ctx context.Context, function string, least int64, what string, args ...[]byte) (int64, error) {
	if !g.hasFunction(function) {
		return 0, nil
	}
	answer, err := g.call(ctx, function, args...)
	if err != nil {
		return 0, err
	}
	if n, scale, ok := value.AsSmall(answer); ok && scale == 0 && n >= least {
		return n, nil
	}
	return 0, noAnswerError(function + " did not return " + what)
}

// priority returns the priority of an identity, or 0 if the governor gives no answer.
func (g *governor) priority(ctx context.Context, name string) (int64, error) {
	return g.callInteger(ctx, priority, math.MinInt64, "an integer", encodeText(name))
}

func encodeText(s string) []byte { return value.AppendText(nil, s) }

func encodeUint(n uint64) []byte { return value.AppendUint(nil, n) }
