package governance

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/contract/lang"
	"aergo/contract/vm"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table"
)

// SystemCall is a call that the network makes to a hook of its governor. Unlike the read-only calls that ask
// the governor for a decision, it is a transaction of the default branch, so it can write. The hook sees
// 'network:' as its caller.
type SystemCall struct {
	Function string
	Args     [][]byte // encoded values
	Steps    uint64   // the call's budget; the Directory's limits do not apply
}

// HasHook reports whether the network's edition has system calls, and the governor has a public function of
// that name.
func (c *Charter) HasHook(function string) bool {
	return c.governor != nil && editions.Of(c.Directory.Edition()).SystemCalls && isPublic(c.governor.contract, function)
}

func isPublic(c *vm.Contract, function string) bool {
	f := c.Function(function)
	return f != nil && !f.Private
}

// DraftSystemCalls returns the transactions that make the given calls to the governor, and writes their
// chunks to w. It reads the governor's code from the state passed as the argument in, and leaves out the
// calls of functions that this code lacks. The result depends on nothing else, so a validator gets the same
// chunks as the producer of the block after parent.
func (c *Charter) DraftSystemCalls(
	ctx context.Context, w store.Writer, in state.Tree, parent branch.Block, calls []SystemCall,
) (*branch.PendingBatch, error) {
	p := branch.NewPendingBatch(parent)
	if len(calls) == 0 || c.governor == nil {
		return p, nil
	}
	runtime := c.governor.runtime()
	view := branch.NewOverlay(ctx, runtime, in)

	for _, call := range calls {
		hook := &table.Call{Contract: c.governor.name, Function: call.Function, Args: call.Args, Steps: call.Steps}
		tx, err := runtime.Draft(view, hook, object.NetworkKey, parent.TimeMillis, p.Open)
		if _, ok := errors.AsType[*lang.Refusal](err); ok {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("system call %s: %w", call.Function, err)
		}
		p.Open.Add(&tx)
		if err := p.CloseChunk(w, false); err != nil {
			return nil, err
		}
	}
	return p, p.CloseChunk(w, true)
}
