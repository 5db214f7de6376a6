package builtin

import (
	"aergo/contract/lang"
	"aergo/repo/editions"
)

// Host is a ledger, with what it lets only the functions of this package do.
type Host interface {
	lang.Ledger

	// Rules returns the rules of the block's edition.
	Rules() editions.Rules
	// Tuple returns the encoding of a key of a table, or of its first values. It refuses if no row can have
	// them.
	Tuple(t *lang.Table, key []lang.Value) ([]byte, error)
	// RowsBetween calls fn in order for the rows whose encoded keys are at least from and below to, until it
	// returns false.
	RowsBetween(t *lang.Table, from, to []byte, fn func(lang.Row) (more bool, err error)) error
	// SourceRow returns a row as the source of the merge has it that has brought the transaction. It is nil
	// if there is no such row or merge.
	SourceRow(t *lang.Table, key []lang.Value) (lang.Row, error)
	// CallAs is Call in the name of somebody else, which is what the called function has as its caller.
	CallAs(caller, contract, function string, args []lang.Value, limit int) (answer lang.Value, steps int, err error)
	// Administers reports whether the author of the transaction is an administrator, and has made this call
	// directly: they may have signed to pass on what a stranger has written.
	Administers() bool
	// IsClosed reports whether there is a contract of a name, and only an administrator changes it.
	IsClosed(contract string) (bool, error)
	// IsMoved reports whether a merge or a replay has brought the transaction from where it was first
	// decided.
	IsMoved() bool
	// IsKeyReplaced reports whether the key that has signed the transaction is an earlier one, which counts
	// for a while yet.
	IsKeyReplaced() bool
	// Lineage returns that of the repository: what all its clones have in common, and no other repository.
	Lineage() [32]byte
	// Parent returns the id of the block before the one that the call runs in.
	Parent() [32]byte
	// HandOver deletes the rows of a table that meet a condition, also of a closed one, and gives it a rule
	// that keeps them out for good. It visits all rows in the order of keys. A transaction's own call does
	// so, once.
	HandOver(t *lang.Table, ledger, condition string, visit func(row lang.Row, leaves bool) error) error
}

// Call is a call under way. Nothing that it does costs a step by itself: its function pays for all.
type Call struct {
	Host
	Args  []lang.Value
	Depth int // how many contracts wait for it; 0 if the transaction has made it

	limit, steps int
}

// Pay counts steps, and refuses when they are more than the call may take.
func (c *Call) Pay(steps int) error {
	if steps > c.StepsLeft() {
		c.steps = c.limit
		return lang.Refuse("%s %d steps", lang.TooManySteps, c.limit)
	}
	c.steps += steps
	return nil
}

// StepsLeft returns how many steps the call may still take.
func (c *Call) StepsLeft() int { return c.limit - c.steps }

// Open returns a table of the contract. It refuses if a contract calls before any transaction has.
func (c *Call) Open(name string) (*lang.Table, error) {
	t, err := c.Table(name)
	if err == nil && t == nil {
		err = lang.Refuse("there is no table %s yet", name)
	}
	return t, err
}
