package branch

import (
	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/value"
)

// Runtime interprets transactions. Its results depend only on the transaction and the view of the state. It
// is safe for concurrent use.
type Runtime interface {
	// Prepare converts the name dictionary of a chunk into the dict argument of the other methods.
	Prepare(names []string) (dict any)
	// Declarer returns an [execution.Declarer], which computes the access lists of a block's transactions.
	// base is the state before the block.
	Declarer(base execution.View) execution.Declarer
	// Declare calls add for every access that can be derived from tx alone, without reading the state.
	// resolver is the merge logic that decides the conflicts of tx, or nil. A malformed transaction declares
	// nothing.
	Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access))
	// Written returns the tables that the contracts in state may write, in any order, perhaps with
	// duplicates.
	Written(state execution.View) ([]string, error)
	// RuleColumns returns the IDs of the columns that a rule in a table's schema depends on.
	RuleColumns(rule value.Field) []string
	// Run executes tx against view, and stores its verdict and its changes to rows in out. m is nil outside
	// merges. An error means that tx could not be executed; it is never a verdict.
	Run(tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome) error
	// Lookup returns the encoded value of a field of a row.
	Lookup(row []byte, name string) (value []byte, ok bool, err error)
	// Apply returns the row that results from applying the change e to row. It fails with execution.ErrEffect
	// if the change does not fit the row.
	Apply(row []byte, exists bool, e *execution.Effect) ([]byte, bool, error)
	// AppendApplied is like Apply, but appends the row to dst.
	AppendApplied(dst, row []byte, exists bool, e *execution.Effect) ([]byte, bool, error)
	// Operations passes a transaction's table operations to take. They are valid only during that call.
	Operations(tx *object.Transaction, dict any, take func([]operation.Op))
	// Settle returns an [execution.Settler], with which a merge of edition 0 reduces repeated changes of a
	// row to their net effect.
	Settle() execution.Settler
	// ForceEffects appends to a chunk of transactions a new transaction that makes the given changes to rows,
	// and has no preconditions. The changes must set fields or whole rows.
	ForceEffects(effects []execution.Effect, to *object.ChunkBuilder) error
}

// WithNames adapts fn to be the callback of ChunkReader.Transactions. Instead of the chunk that stores a
// transaction, fn receives that chunk's list of names, as runtime.Prepare converts it. The list is converted
// once per chunk. The returned function is not safe for concurrent use.
func WithNames(
	runtime Runtime, fn func(index uint64, tx *object.Transaction, dict any) error,
) func(uint64, *object.Transaction, *object.Chunk) error {
	var last *object.Chunk
	var dict any
	return func(index uint64, tx *object.Transaction, chunk *object.Chunk) error {
		if chunk != last {
			last = chunk
			dict = runtime.Prepare(chunk.Names)
		}
		return fn(index, tx, dict)
	}
}

// WithOperations adapts fn to be the callback of ChunkReader.Each. The operations are valid until fn returns.
func WithOperations(runtime Runtime, fn func(StoredTx, []operation.Op)) func(StoredTx) error {
	var last *object.Chunk
	var dict any
	return func(t StoredTx) error {
		if t.Chunk != last {
			last, dict = t.Chunk, runtime.Prepare(t.Chunk.Names)
		}
		runtime.Operations(t.Tx, dict, func(ops []operation.Op) { fn(t, ops) })
		return nil
	}
}
