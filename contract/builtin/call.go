package builtin

import (
	"aergo/contract/lang"
	"aergo/repo/editions"
)

// Host extends lang.Ledger with the privileged operations that only built-in contracts may use.
type Host interface {
	lang.Ledger

	// Rules returns the rules of the block's edition.
	Rules() editions.Rules
	// Tuple returns the encoding of a key of t, or of a prefix of a key. It refuses values that no row can
	// have.
	Tuple(t *lang.Table, key []lang.Value) ([]byte, error)
	// RowsBetween calls fn in order for the rows whose encoded keys are at least from and below to, until it
	// returns false.
	RowsBetween(t *lang.Table, from, to []byte, fn func(lang.Row) (more bool, err error)) error
	// SourceRow returns a row as it is on the source of the merge that has brought the transaction. It
	// returns nil if the row does not exist there, or if no merge has brought the transaction.
	SourceRow(t *lang.Table, key []lang.Value) (lang.Row, error)
	// CallAs is like Call, but the called function sees caller as its caller.
	CallAs(caller, contract, function string, args []lang.Value, limit int) (answer lang.Value, steps int, err error)
	// Administers reports whether the author of the transaction is an administrator and has made this call
	// directly. An indirect call does not count, because the administrator may only be relaying a stranger's
	// message.
	Administers() bool
	// IsClosed reports whether the named contract exists and only an administrator may change it.
	IsClosed(contract string) (bool, error)
	// IsMoved reports whether a merge or a replay has brought the transaction from the block that first
	// decided it.
	IsMoved() bool
	// IsKeyReplaced reports whether the transaction was signed with a key that has been replaced but is still
	// in its grace period.
	IsKeyReplaced() bool
	// Lineage returns the identifier that the repository shares with all its clones, and with no other
	// repository.
	Lineage() [32]byte
	// Parent returns the ID of the parent of the block that the call runs in.
	Parent() [32]byte
	// HandOver deletes the rows of t that meet condition, even if t is closed, and adds a rule that
	// permanently keeps such rows out. It calls visit for every row in key order. Only a transaction's direct
	// call may use it, and only once.
	HandOver(t *lang.Table, ledger, condition string, visit func(row lang.Row, leaves bool) error) error
}

// Call is a running call of a built-in function. The methods of Host charge no steps: the function must
// charge for all its work with Pay.
type Call struct {
	Host
	Args  []lang.Value
	Depth int // number of calling contracts; 0 for a transaction's direct call

	limit, steps int
}

// Pay charges steps, and refuses the call if they exceed its limit.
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

// Open returns a table of the built-in contract. It refuses if the table does not exist. That happens when
// another contract calls the built-in contract before any transaction has called it directly.
func (c *Call) Open(name string) (*lang.Table, error) {
	t, err := c.Table(name)
	if err == nil && t == nil {
		err = lang.Refuse("there is no table %s yet", name)
	}
	return t, err
}
