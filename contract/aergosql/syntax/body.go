package syntax

// Statement is a statement of a function.
type Statement interface {
	// Begins returns where it stands.
	Begins() *Position
}

// Position is where something begins in a source.
type Position struct {
	Offset int // in bytes
	Line   int // from 1
}

// Begins implements Statement for the types that embed a Position.
func (p *Position) Begins() *Position { return p }

// The statements. Assigns are the slots of the variables that the statements inside one set.
type (
	// Require refuses a call unless a condition holds.
	Require struct {
		Position
		Condition, Words Expr
		Text             string // of the condition, where it has no words
	}

	// Let sets a variable.
	Let struct {
		Position
		Slot int
		X    Expr
		Call *Call // in place of X
	}

	// If runs the body of the first condition that holds.
	If struct {
		Position
		Conditions []Expr
		Bodies     [][]Statement // one more than conditions, which may be empty
		Assigns    []int
	}

	// ForRows is a loop over the rows of a query.
	ForRows struct {
		Position
		Name    string // of the row
		Query   *Query
		Body    []Statement
		Assigns []int
	}

	// ForValues is a loop over the elements of the list Over, or over the integers from Over to Last.
	ForValues struct {
		Position
		Slot       int
		Over, Last Expr
		Body       []Statement
		Assigns    []int
	}

	// Try runs its handler in place of a body that is refused.
	Try struct {
		Position
		Body, Handler []Statement
		Slot          int // of the words of the refusal; -1 for none
		Assigns       []int
	}

	// Insert adds rows: those that are written out, or those of a query.
	Insert struct {
		Position
		Table   string
		Columns []string
		Rows    [][]Expr
		Query   *Query
	}

	// Update sets columns of rows.
	Update struct {
		Position
		Source
		Columns []string
		Values  []Expr
		Where   []Expr
	}

	// Delete deletes rows.
	Delete struct {
		Position
		Source
		Where []Expr
	}

	// Emit emits an event.
	Emit struct {
		Position
		Name string
		Args []Expr
	}

	// Call calls a function: of the contract that it names, of the one whose name a variable has, or of its
	// own.
	Call struct {
		Position
		Contract string
		Through  *Variable
		Name     string
		Args     []Expr
		// Handlers are the functions that a SEND names behind ON. Args has their arguments, too.
		Handlers []*Call
	}

	// Return ends a function. X is nil if it gives no answer.
	Return struct {
		Position
		X Expr
	}
)

// IsOwn reports whether the function is one of the caller's contract.
func (c *Call) IsOwn() bool { return c.Contract == "" && c.Through == nil }
