package syntax

// Statement is a statement of a function.
type Statement interface {
	// Begins returns the position of the statement in the source.
	Begins() *Position
}

// Position is a location in a source.
type Position struct {
	Offset int // in bytes
	Line   int // from 1
}

// Begins implements Statement for the types that embed a Position.
func (p *Position) Begins() *Position { return p }

// The statement types. Where a type has a field Assigns, that field lists the variables that the statement's
// nested statements set. Each variable is identified by its number, as in Let.Slot.
type (
	// Require refuses a call unless a condition holds.
	Require struct {
		Position
		Condition, Words Expr
		Text             string // source of the condition, for the default message
	}

	// Let sets a variable.
	Let struct {
		Position
		Slot int
		X    Expr
		Call *Call // set instead of X for LET ... = CALL
	}

	// If runs the body of the first condition that holds.
	If struct {
		Position
		Conditions []Expr
		Bodies     [][]Statement // one per condition, then the ELSE body, which may be empty
		Assigns    []int
	}

	// ForRows is a loop over the rows of a query.
	ForRows struct {
		Position
		Name    string // name of the row variable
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

	// Try runs Body, and runs Handler if Body is refused.
	Try struct {
		Position
		Body, Handler []Statement
		Slot          int // variable for the refusal's message, or -1
		Assigns       []int
	}

	// Insert adds the rows of a VALUES list or of a query.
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

	// Call calls a function of the contract Contract, of the contract named by the variable Through or, if
	// neither is set, of the caller's own contract.
	Call struct {
		Position
		Contract string
		Through  *Variable
		Name     string
		Args     []Expr
		// Handlers are the functions in the ON clauses of a SEND. Their arguments are also part of Args.
		Handlers []*Call
	}

	// Return ends a function. X is nil if it returns no value.
	Return struct {
		Position
		X Expr
	}
)

// IsOwn reports whether the callee belongs to the caller's contract.
func (c *Call) IsOwn() bool { return c.Contract == "" && c.Through == nil }
