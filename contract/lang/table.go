package lang

// Table is the definition of a table, as a program declares and sees it.
type Table struct {
	Name    string
	Columns []Column
	Key     []string // columns of the key, in order
	Rules   []Rule
	Closed  bool // only functions of the contract change its rows
}

// ColumnIndex returns the index of the named column, or -1 if there is none.
func (t *Table) ColumnIndex(name string) int {
	for i := range t.Columns {
		if t.Columns[i].Name == name {
			return i
		}
	}
	return -1
}

// ColumnNames returns the names of the columns, in their order.
func (t *Table) ColumnNames() (names []string) {
	for _, c := range t.Columns {
		names = append(names, c.Name)
	}
	return names
}

// Column is a column of a table.
type Column struct {
	Name string
	// Type is text, integer, decimal, bool, bytes, list, file or any.
	Type string
	// Digits is the number of digits after the point in a decimal column, or 0 if it is not declared.
	Digits int
}

// RuleKind is the kind of constraint that a rule puts on the rows of its table.
type RuleKind string

// The kinds of rule.
const (
	RuleCheck      RuleKind = "check"      // a condition is not false
	RuleRequired   RuleKind = "required"   // columns are not null
	RuleUnique     RuleKind = "unique"     // no two rows are equal in the columns, unless one is null
	RuleReferences RuleKind = "references" // columns are null or the key of a row of another table
	RuleDefault    RuleKind = "default"    // the value of a column that an insert omits
)

// Rule is a rule of a table.
type Rule struct {
	Kind    RuleKind
	Name    string   // the name after CONSTRAINT; may be empty
	Columns []string // empty for a check
	Check   string   // the condition
	Table   string   // the referenced table
	Key     []string // the referenced columns, if the definition lists them
	Default Value
}
