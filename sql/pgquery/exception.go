package pgquery

// An Exception is a stored value that does not fit its column's type, such as n/a among prices. With
// Options.ShowsExceptions, a table puts it in place of the NULL that it otherwise gives.
//
// It passes unchanged wherever a query only copies the column, so SELECT price shows n/a. Any computation
// reads it as NULL, and it sorts as NULL. It is a group of its own for GROUP BY and DISTINCT.
type Exception struct {
	Stored []byte // encoded as in package value
	Text   string
	// LeaveOut is called once if a computation reads the exception. It fails if NULL would be a wrong answer.
	LeaveOut func() error
}

// AsNull records that the exception is read as NULL.
func (e *Exception) AsNull() (err error) {
	if e.LeaveOut != nil {
		err, e.LeaveOut = e.LeaveOut(), nil
	}
	return err
}

// forComputation returns v, or NULL if it is an exception.
func forComputation(v value) value {
	if e, ok := v.(*Exception); ok {
		check(e.AsNull())
		return nil
	}
	return v
}

// withExceptions returns x, except that a plain column or a subquery gives its exceptions instead of NULL.
func (c *compiler) withExceptions(x *expr) *expr {
	if x.frame == nil && x.evalStored == nil || !c.ShowsExceptions {
		return x
	}
	copied := *x
	copied.eval = x.evalStored
	if x.frame != nil {
		copied.eval = func() value { return x.frame.row[x.at] }
	}
	return &copied
}

// keepExceptions makes the rows of r include the exceptions of the columns that it copies. Its rows must then
// be read through slot, or be the statement's result.
func (r *relation) keepExceptions() {
	if r.passExceptions != nil {
		r.passExceptions()
	}
}

func withoutException(v value) value {
	if _, ok := v.(*Exception); ok {
		return nil
	}
	return v
}
