package contracts

import (
	"context"
	"fmt"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// CallRequest asks for a call of a contract.
type CallRequest struct {
	table.Call
	Words  []string // arguments as text, instead of Args; parsed by the parameters' types
	DryRun bool
	// Trace makes the call a dry run that returns a trace of its execution. A refusal is then reported in the
	// result, not as an error.
	Trace bool `json:",omitempty"`
	// Record adds the call to the pending transactions even if the function writes nothing, so that its
	// result can be proved.
	Record bool `json:",omitempty"`
	// Caller is the caller's key in a dry run; nil for the usual identity.
	Caller *[object.PublicSize]byte `json:",omitempty"`
	At     string                   // revision for a dry run; empty for the checkout with pending changes
}

// ErrArguments is returned if the arguments do not match a function's parameters.
var ErrArguments = problem.New("repo.arguments", "wrong arguments")

// Call calls a function of a contract and adds the call to the pending transactions, unless it is a dry run
// or the function is read-only. The error wraps edit.ErrRefused if the contract or a rule refuses the call.
func (v Service) Call(ctx context.Context, req CallRequest) (edit.CallResult, error) {
	s, err := query.StateNow(ctx, v.repo, req.At)
	if err != nil {
		return edit.CallResult{}, err
	}
	c, _, err := findProgram(ctx, s, req.Contract)
	if err != nil {
		return edit.CallResult{}, err
	}
	out, err := v.call(ctx, s, c, req)
	return out, addModuleHint(err, c, req.Function)
}

// call implements Call on the state s. c is the contract, or nil if s has no program of that name.
func (v Service) call(ctx context.Context, s query.Snapshot, c *vm.Contract, req CallRequest) (out edit.CallResult, err error) {
	if c != nil && c.Function(req.Function) != nil && c.HasRun(c.Function(req.Function)) {
		return edit.CallResult{}, upgradedError(c, req.Function)
	}
	if len(req.Words) > 0 {
		if req.Args, err = parseArguments(ctx, v.repo, c, &req); err != nil {
			return edit.CallResult{}, err
		}
	}

	if req.Trace {
		return edit.TraceCall(ctx, v.repo, s, &req.Call, req.Caller)
	}
	if req.DryRun || !req.Record && c != nil && MayBeReadOnly(c.Function(req.Function)) { // a trial needs no lock
		if out, err := edit.TryCall(ctx, v.repo, s, &req.Call, req.Caller); err != nil || req.DryRun || out.IsAnswer {
			return out, err
		}
	}
	prepared, err := edit.RunScript(ctx, v.repo, "call", false, func(s *edit.Script) (err error) {
		s.SetRepeatable(true)
		out, err = s.Call(&req.Call)
		return err
	})
	out.PendingSummary, out.IsAnswer = prepared, false
	return out, err
}

// upgradedError reports a call of an upgrade function that has already run. A block would accept the call,
// but it would have no effect.
func upgradedError(c *vm.Contract, function string) error {
	advice := "to run it again, rename the function and run aergo contract set NAME FILE"
	if c.Language.Number == languages.WebAssembly {
		advice = "aergo contract set NAME FILE MESSAGE runs instantiate for a new contract, and migrate when it replaces a module"
	}
	err := fmt.Errorf("%w: %s.%s is an upgrade function, and has already run", edit.ErrRefused, c.Name, function)
	return hint.With(problem.Mark(err, edit.ErrContractRefuses), advice)
}

// MayBeReadOnly reports whether f is not nil, and neither writes rows nor emits events itself. The contracts
// that it calls still may.
func MayBeReadOnly(f *lang.Function) bool { return f != nil && len(f.Writes) == 0 && !f.Tells }

// parseArguments parses req.Words according to the types of the function's parameters. c is nil if no
// contract with functions has the requested name.
func parseArguments(ctx context.Context, r *plumbing.Repository, c *vm.Contract, req *CallRequest) ([][]byte, error) {
	if c == nil {
		if _, err := readContract(ctx, r, req.Contract, req.At); err != nil {
			return nil, err
		}
		return nil, hint.With(fmt.Errorf("%w: contract %s has no functions", edit.ErrNoFunction, req.Contract),
			"only a contract with CREATE FUNCTION statements can be called; aergo contract list lists the contracts")
	}
	f := c.Function(req.Function)
	if f == nil {
		return nil, fmt.Errorf("%w: contract %s has no function %s", edit.ErrNoFunction, req.Contract, req.Function)
	}
	if len(req.Words) != len(f.Parameters) {
		names := lists.Map(f.Parameters, func(param lang.Column) string { return param.Name + " " + param.Type })
		return nil, fmt.Errorf("%w: expected %s.%s(%s)", ErrArguments, req.Contract, f.Name, strings.Join(names, ", "))
	}
	args := make([][]byte, len(req.Words))
	for i, word := range req.Words {
		var err error
		args[i], err = value.ParseArgument(f.Parameters[i].Type, word)
		if err != nil && f.Parameters[i].Type == value.TypeFile.String() {
			return nil, hint.With(fmt.Errorf("%w: %s must be a file, written as @PATH or HASH/SIZE", ErrArguments, f.Parameters[i].Name),
				"write @ and the file's path as that argument, as in @invoice.pdf")
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Parameters[i].Name, err)
		}
	}
	return args, nil
}
