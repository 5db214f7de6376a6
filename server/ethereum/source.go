package ethereum

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/chain"
	"aergo/contract/evm"
	"aergo/contract/evm/wire"
	"aergo/contract/vm"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/server/ethereum/receipts"
	"aergo/table/execution"
)

// receiptSource makes receipts by running a block's calls again. It implements receipts.Source.
type receiptSource struct{ *visit }

// Block implements receipts.Source.
func (s receiptSource) Block(ctx context.Context, id object.Hash) (branch.Block, error) {
	return s.ledger.Block(ctx, id)
}

// Receipts implements receipts.Source. It returns one receipt for each aergo transaction in which the EVM
// ran.
func (s receiptSource) Receipts(ctx context.Context, b branch.Block) ([]receipts.Receipt, error) {
	all, err := s.replay(ctx, b)
	if errors.Is(err, repo.ErrBeyond) {
		err = receipts.ErrPruned
	}
	return all, err
}

func (s receiptSource) replay(ctx context.Context, b branch.Block) (all []receipts.Receipt, err error) {
	if may, err := s.mayHaveRun(ctx, b); !may || err != nil {
		return nil, err
	}
	after, err := s.stateOf(b)
	if err != nil {
		return nil, err
	}

	calls := &callReader{chunks: chain.ChunkReader{Chain: s.ledger.Chain}, runtime: s.ledger.Runtime}
	err = s.ledger.Trace(ctx, b, func(t branch.TxTrace) error {
		if t.Output == nil {
			return nil
		}
		r, hasRun, err := receiptFrom(t.Output.Events)
		if !hasRun || err != nil {
			return err
		}

		r.Seconds = after.seconds()
		if r.Hash == (wire.Hash{}) {
			r.Hash = wire.Keccak(fmt.Appendf(nil, "%s.%d", t.Batch.ID, t.Index)) // hash the aergo transaction ID
		} else if err := calls.complete(ctx, t, &r.Transaction); err != nil {
			return err
		}
		r.Price = after.price(&r.Transaction)
		all = append(all, r)
		return nil
	})
	return all, err
}

// mayHaveRun reports whether a block may contain EVM transactions, and so must be replayed: the contract's
// tables exist, and a call in the block returned a result.
func (s receiptSource) mayHaveRun(ctx context.Context, b branch.Block) (bool, error) {
	schema, _ := rowkey.Schema(evm.AccountTable) // the name is valid
	if _, has, err := s.ledger.State(b).Get(ctx, schema); !has || err != nil {
		return false, err
	}
	recorded, err := s.ledger.Receipts(ctx, b)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(recorded.Runs, func(r object.ReceiptRun) bool { return !r.Receipt.Result.IsZero() }), nil
}

// receiptFrom builds the Ethereum receipt of a contract call from the call's events, with all its logs. If
// the call ran the EVM several times, the receipt describes the outermost execution, which ends last.
func receiptFrom(events []execution.Event) (r receipts.Receipt, hasRun bool, err error) {
	var last runResult
	for _, e := range events {
		switch {
		case e.Contract != evm.Name || err != nil:
		case e.Name == evm.LogEvent:
			l := receipts.Log{Topics: []wire.Hash{}}
			err = decode(e.Values, &l.Address, &l.Topics, &l.Data)
			r.Logs = append(r.Logs, l)
		case e.Name == evm.RanEvent:
			hasRun = true
			last, err = runOf(e.Values)
		}
	}

	r.Hash, r.From, r.Created, r.GasUsed, r.Failed = last.hash, last.from, last.created, last.gasUsed, last.failure != ""
	r.Transaction = wire.Transaction{To: last.to, Nonce: last.nonce, Gas: last.gasUsed}
	return r, hasRun, err
}

// callReader reads the calls of a block in their order.
type callReader struct {
	chunks  chain.ChunkReader
	runtime branch.Runtime
	last    *object.Chunk
	names   any // the prepared names of last
}

// complete fills in the Ethereum transaction tx from the arguments of the contract call t, which ran that
// transaction.
func (c *callReader) complete(ctx context.Context, t branch.TxTrace, tx *wire.Transaction) error {
	return c.chunks.Transactions(ctx, t.Batch, t.Index, 1, func(_ uint64, stored *object.Transaction, chunk *object.Chunk) error {
		if chunk != c.last {
			c.last, c.names = chunk, c.runtime.Prepare(chunk.Names)
		}
		call, err := vm.ReadCall(stored, c.names)
		if err != nil || call.Contract != evm.Name {
			return err
		}

		// The contract accepts its arguments in more forms than this code decodes. Decoding errors are
		// ignored, because a receipt that lacks the arguments is better than no receipt.
		var raw wire.Bytes
		if call.Function == "send_as" {
			_ = decode(call.Args, nil, nil, &tx.Data, &tx.Value, &tx.Gas)
		} else if decode(call.Args, &raw) == nil {
			if signed, err := wire.Decode(raw); err == nil {
				*tx = *signed
			}
		}
		return nil
	})
}
