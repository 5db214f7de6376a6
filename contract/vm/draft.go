package vm

import (
	"encoding/hex"
	"fmt"

	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
)

// ErrOtherVersion is returned for a call whose digest does not match the function's current version.
var ErrOtherVersion = problem.New("program.other-version", "the function has changed since this client was generated")

// Draft returns an unsigned transaction for the call c, with the digest of the function as it is in view. The
// error wraps a *lang.Refusal if there is no such function.
func (rt *Runtime) Draft(
	view execution.Reader, c *table.Call, caller [object.PublicSize]byte, timeMillis uint64, names table.Namer,
) (object.Transaction, error) {
	_, f, err := rt.findFunction(view, c.Contract, c.Function)
	if err != nil {
		return object.Transaction{}, fmt.Errorf("call: %w", err)
	}
	if c.Digest != "" && c.Digest != hex.EncodeToString(f.Digest[:]) {
		return object.Transaction{}, fmt.Errorf("%s.%s: %w", c.Contract, c.Function, ErrOtherVersion)
	}
	call := Call{Contract: c.Contract, Function: c.Function, Digest: f.Digest, Caller: caller, TimeMillis: timeMillis, Args: c.Args}
	return object.Transaction{Kind: object.TransactionCall, Payload: call.AppendPayload(nil, names), CostLimit: c.Steps}, nil
}
