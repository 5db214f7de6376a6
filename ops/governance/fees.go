package governance

import (
	"context"
	"errors"
	"math"
	"slices"

	"aergo/branch"
	"aergo/branch/dirtyrows"
	"aergo/contract/lang"
	"aergo/contract/vm"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// The functions by which a governor charges fees. Package governance calls them.
const (
	AskPrice    = "price"   // (steps INTEGER, stored INTEGER, sent INTEGER) RETURNS INTEGER
	AskFunds    = "funds"   // (author TEXT) RETURNS INTEGER
	HookReserve = "reserve" // (bill LIST), of [author, amount]
	HookCharge  = "charge"  // (bill LIST), of [author, fee, reserved, steps, stored, sent]
)

func feeFunctions() []string { return []string{AskPrice, AskFunds, HookReserve, HookCharge} }

// ChargesFees reports whether the governor has all the functions for fees.
func (c *Charter) ChargesFees() bool {
	return !slices.ContainsFunc(feeFunctions(), func(function string) bool { return !c.HasHook(function) })
}

// CanChargeIn reports whether the governor contract still has the functions that reserve and charge fees in
// the later state in, where an administrator may have replaced the contract. c must have a governor.
func (c *Charter) CanChargeIn(ctx context.Context, in state.Tree) (bool, error) {
	runtime := c.governor.runtime()
	found, err := runtime.Find(branch.NewOverlay(ctx, runtime, in), c.governor.name)
	return found != nil && isPublic(found, HookReserve) && isPublic(found, HookCharge), err
}

// AskAmount calls a function of the governor, and returns its result, capped at math.MaxInt64. The function
// reads the state given by the argument in, overlaid with changes, which may be nil. c must have a governor.
// The error wraps ErrNoAnswer if the function fails, or returns anything but a non-negative integer.
func (c *Charter) AskAmount(ctx context.Context, in state.Tree, changes *dirtyrows.Rows, function string, args ...[]byte) (uint64, error) {
	g, names := c.governor, object.NewChunkBuilder()
	runtime := g.runtime()
	var nobody [object.PublicSize]byte
	view := branch.NewOverlay(ctx, runtime, in).WithRows(changes).WithBlock(g.state.Next).WithAuthor(nobody, c.Directory)
	question := &table.Call{Contract: g.name, Function: function, Args: args, Steps: QuestionSteps}
	tx, err := runtime.Draft(view, question, nobody, g.state.Next.Now, names)
	if missing, ok := errors.AsType[*lang.Refusal](err); ok {
		return 0, noAnswerError(missing.Words)
	}
	if err != nil {
		return 0, err
	}

	var out execution.Outcome
	if err := runtime.Run(&tx, runtime.Prepare(names.Names()), view, nil, &out); err != nil {
		return 0, err
	}
	if len(out.Result) > 0 {
		if n, ok := value.AsNumber(out.Result); ok && n.Scale == 0 && n.Coefficient.Sign() >= 0 {
			if !n.Coefficient.IsInt64() {
				return math.MaxInt64, nil
			}
			return n.Coefficient.Uint64(), nil
		}
	}
	return 0, noAnswerError(function + " did not return an amount")
}

// runtime returns the runtime of the governor's ledger. The assertion holds because only a *vm.Runtime can
// run contracts.
func (g *governor) runtime() *vm.Runtime { return g.state.Ledger.Runtime.(*vm.Runtime) }
