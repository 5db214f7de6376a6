package lang

// Table is a table as a program makes and sees it.
type Table struct {
	Name    string
	Columns []Column
	Key     []string // columns of the key, in order
	Rules   []Rule
	Closed  bool // only functions of the contract change its rows
}

// ColumnIndex returns where a column stands, -1 if there is none.
func (t *Table) ColumnIndex(name string) int {
	for i := range t.Columns {
		if t.Columns[i].Name == name {
			return i
		}
	}
	return -1
}

// Column is a column of a table.
type Column struct {
	Name string
	// Type is text, integer, decimal, bool, bytes, list, file or any.
	Type string
	// Digits is how many of a decimal stand behind the point, 0 if that is not stated.
	Digits int
}

// RuleKind is what a rule asks of the rows of its table.
type RuleKind string

// The kinds of rule.
const (
	RuleCheck      RuleKind = "check"      // a condition is not false
	RuleRequired   RuleKind = "required"   // columns are not null
	RuleUnique     RuleKind = "unique"     // no two rows have the same in columns, unless one of them is null
	RuleReferences RuleKind = "references" // columns are null or the key of a row of another table
	RuleDefault    RuleKind = "default"    // what a column of a new row holds if nobody says
)

// Rule is a rule of a table.
type Rule struct {
	Kind    RuleKind
	Name    string   // as CONSTRAINT gives it; may be empty
	Columns []string // none of a check
	Check   string   // the condition
	Table   string   // that it refers to
	Key     []string // of that table, if the definition says it
	Default Value
}
