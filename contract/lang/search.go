package lang

// Search selects and orders rows of a table. A program is charged for the rows that it receives, so a search
// costs as much as it would with the best index. How the ledger finds the rows is not recorded in blocks.
type Search struct {
	// Key restricts the search to rows whose keys begin with these values.
	Key []Value
	// Where lists the conditions that a row must meet to be selected.
	Where []Condition
	// Order sorts the rows, as Compare does. Ties are broken by key.
	Order []SortKey
}

// Relation is a comparison operator between a column and a value.
type Relation uint8

// The operators by which a search compares a column with a value.
const (
	Equal Relation = iota
	Less
	AtMost
	Greater
	AtLeast
)

// Condition compares a column, by its index in the table, with a value.
type Condition struct {
	Column   int
	Relation Relation
	Value    Value
}

// SortKey sorts by a column, by its index in the table.
type SortKey struct {
	Column     int
	Descending bool
}

// IsMetBy reports whether the column value v meets the condition. NULL and values of another kind never do.
func (c Condition) IsMetBy(v Value) bool {
	if v.kind == Null || v.kind != c.Value.kind {
		return false
	}

	order := Compare(v, c.Value)
	switch c.Relation {
	case Less:
		return order < 0
	case AtMost:
		return order <= 0
	case Greater:
		return order > 0
	case AtLeast:
		return order >= 0
	}
	return order == 0
}
