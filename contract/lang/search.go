package lang

// Search says which rows of a table are wanted, and in which order. A program pays for the rows that it is
// given, so a search costs what it would with the best index. How the ledger finds them is its own business,
// and in no block.
type Search struct {
	// Key is what the key of each row begins with.
	Key []Value
	// Where are conditions that each row meets.
	Where []Condition
	// Order sorts the rows, as Compare does. Rows that it finds equal come in the order of their keys.
	Order []SortKey
}

// Relation is how a column stands to a value.
type Relation uint8

// The relations.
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

// IsMetBy reports whether the content of a column meets the condition. NULL meets none, nor does a value of
// another kind.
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
