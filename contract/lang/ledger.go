package lang

// Ledger is what a running program sees of a ledger, and how it changes it. An error that is no *Refusal ends
// the run as a failure to execute. While a Predictor predicts a call's accesses, there are no rows, and
// values may be Unknown.
type Ledger interface {
	Tables
	Context

	// Emit emits an event.
	Emit(event string, args []Value) error
	// Call runs a function of another contract, of any language, in at most so many steps, and returns how
	// many it took. What a call that is refused has done stays until it is reverted.
	Call(contract, function string, args []Value, limit int) (answer Value, steps int, err error)

	// Mark returns the present point of the call. Keep or Revert ends a mark, and all later ones with it.
	Mark() Mark
	// Keep ends a mark and keeps what was done since, if that leaves the tables to their rules; it returns
	// the steps that it took to see. Else the error is a *Refusal, and the mark is still to be reverted.
	Keep(m Mark) (steps int, err error)
	// Revert ends a mark, and undoes all changes and events since, those of inner calls included.
	Revert(m Mark)

	// Reach says that the program is at a line of its source, after so many steps of this invocation. It is
	// for traces and coverage, and changes nothing.
	Reach(line, steps int)
}

// Mark is a point of a call that it can go back to.
type Mark int

// Tables is the rows of a ledger, with what the call has changed.
type Tables interface {
	// Table returns the columns and the key of a table; nil if there is none.
	Table(name string) (*Table, error)
	// Row returns the row of a key, nil if there is none. It must not keep key.
	Row(t *Table, key []Value) (Row, error)
	// Rows calls fn for the rows that a search finds, until it returns false. It must not keep s.Key or
	// s.Where. fn must not change the table if the search has conditions or an order.
	Rows(t *Table, s Search, fn func(Row) (more bool, err error)) error
	// Insert adds a row, which must not be there yet. Columns without a value get their default.
	Insert(t *Table, columns []string, values []Value) error
	// Update sets columns of a row that Row or Rows has returned.
	Update(t *Table, row Row, columns []string, values []Value) error
	// Delete deletes such a row.
	Delete(t *Table, row Row) error
}

// Context is who calls, and when.
type Context interface {
	// Self returns the contract that runs, as Caller names it to those that it calls.
	Self() Value
	// Caller returns who has signed the call, or the contract that has made it.
	Caller() (Value, error)
	// SignedAt returns when the caller claims to have signed the call, in milliseconds since the Unix epoch.
	SignedAt() Value
	// Block returns the height and the time of the block that the call runs in, in the same unit.
	Block() (height, time Value)
	// Member returns what the Directory says of a name.
	Member(name string) Member
}

// Member is somebody of the Directory. Of a stranger, and of somebody who has left, all is NULL.
type Member struct {
	Key        Value // the bytes of their current Ed25519 public key
	Roles      Value // a list of texts
	Permission Value // on all branches: none, read, propose, write or admin
}

// Row is a row of a table.
type Row interface {
	// Value returns the content of a column, by its index in the table.
	Value(column int) (Value, error)
}

// PredictedRow represents, during prediction, all rows whose key begins with Key.
type PredictedRow struct {
	Table *Table
	Key   []Value
}

// Value implements Row.
func (f PredictedRow) Value(column int) (Value, error) {
	for i, k := range f.Key {
		if f.Table.Key[i] == f.Table.Columns[column].Name {
			return k, nil
		}
	}
	return Value{kind: Unknown}, nil
}
