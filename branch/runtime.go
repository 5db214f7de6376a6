package branch

import (
	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/value"
)

// Runtime decides what a transaction does. It is a pure function of the transaction and
// the view, and safe for concurrent use.
type Runtime interface {
	// Prepare turns the dictionary of a chunk into what the other methods take as dict.
	Prepare(names []string) (dict any)
	// Declarer returns the declarer for the transactions of a block; base is the state before the block.
	Declarer(base execution.View) execution.Declarer
	// Declare calls add for every unit that the transaction may touch as far as it tells by itself, if the
	// resolver, which may be nil, decides its conflicts. A transaction that cannot be read declares nothing.
	Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access))
	// Written returns the tables whose rows calls may change that run on a state, in any order and perhaps
	// repeatedly.
	Written(state execution.View) ([]string, error)
	// RuleColumns returns the IDs of the columns that a rule in a table's schema depends on.
	RuleColumns(rule value.Field) []string
	// Run decides the transaction on the view. m is what a merge knows beforehand; it is nil
	// outside merges. An error is a failure to execute, never a verdict.
	Run(tx *object.Transaction, dict any, view execution.View, m *execution.Merging, out *execution.Outcome) error
	// Lookup returns the encoded value of a field of a row.
	Lookup(row []byte, name string) (value []byte, ok bool, err error)
	// Apply returns a row after an effect. It fails with execution.ErrEffect if the effect does not fit the
	// row.
	Apply(row []byte, exists bool, e *execution.Effect) ([]byte, bool, error)
	// Operations passes a transaction's table operations to take. They are valid only during that call.
	Operations(tx *object.Transaction, dict any, take func([]operation.Op))
	// Settle prepares what a merge of edition 0 settles before it replays.
	Settle() execution.Settler
	// Force adds to a chunk a copy of tx without preconditions, leaving out what a merge has settled.
	Force(tx *object.Transaction, dict any, settled *execution.Settlement, to *object.ChunkBuilder) error
	// ForceEffects adds to a chunk the transaction that makes effects, which set fields or rows,
	// without preconditions.
	ForceEffects(effects []execution.Effect, to *object.ChunkBuilder) error
}

// WithNames adapts fn to ChunkReader.Transactions: in place of a transaction's chunk it gets the dictionary
// that the runtime makes of it, once for each chunk. The result is for one goroutine.
func WithNames(runtime Runtime, fn func(index uint64, tx *object.Transaction, dict any) error) func(uint64, *object.Transaction, *object.Chunk) error {
	var last *object.Chunk
	var dict any
	return func(index uint64, tx *object.Transaction, chunk *object.Chunk) error {
		if chunk != last {
			last, dict = chunk, runtime.Prepare(chunk.Names)
		}
		return fn(index, tx, dict)
	}
}
