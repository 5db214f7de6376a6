// Package rule enforces the constraints of tables: checks, required and unique columns, and references to
// other tables. They apply to every write and after every merge. A transaction that violates a rule is
// excluded, and the exclusion names the rule.
//
// A rule is a field of its table's schema row, so that rules merge one by one. The field is "rule." + ID, and
// its value a list that begins with the kind:
//
//	check        the condition, which names columns by their IDs
//	required     the list of columns
//	unique       the list of columns
//	references   the list of columns, the other table
//	default      the list of one column, the value: authors put it into new rows that lack the column
//	referenced   nothing: some other table refers to this one
//	closed       the contract whose functions alone change rows
//	handed over  for each ledger that has got rows, its name and the condition that they meet
//
// An unnamed rule gets an ID that spells out its content, so two branches that add the same rule agree.
//
// Entries stored beside the rows make it cheap to check rules that span several rows. Their state keys and
// values are:
//
//	KindSystem, "uniq", hash of [table, ID, value, ...]   the key of the row that has the values
//	KindSystem, "refs", hash of the row's state key       how many rows refer to the row
//	KindSystem, "gone", hash of the row's state key       the ledger that got the row, unless its key shows it
//
// The package checks the effects of one transaction at a time. It knows nothing of merges or access rights.
package rule

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/aergosql"
	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Kinds of rule in addition to the kinds in package lang.
const (
	Referenced lang.RuleKind = table.ReferencedRule
	Closed     lang.RuleKind = table.ClosedRule
)

// Rule is a rule of a table.
type Rule struct {
	ID      string
	Kind    lang.RuleKind
	Columns []string        // column IDs; for a check, the columns that it reads
	Check   *aergosql.Check // the compiled check; names columns by ID
	Text    string          // source of the check
	Table   string          // the referenced table
	Default []byte          // the encoded default value
	By      string          // the contract that has closed the table
	// Handovers describes the rows that have moved to other ledgers, oldest handover first.
	Handovers []Handover
}

// maxID is the maximum length of a rule's ID in bytes. It leaves room for the prefix "rule." in the name of
// the field that stores the rule.
const maxID = value.MaxNameBytes - 8

// New builds a rule of t from its definition d. The error is a *lang.Error or wraps table.ErrNoColumn.
func New(t *relation.Table, d lang.Rule) (*Rule, error) {
	if c, err := aergosql.CompileCheck(d.Check); err == nil {
		d.Check = c.Spaced()
	}
	return newAsWritten(t, d)
}

// newAsWritten is like New, but leaves the spaces of a check as they are, as the execution of blocks must.
func newAsWritten(t *relation.Table, d lang.Rule) (*Rule, error) {
	r := &Rule{ID: d.Name, Kind: d.Kind, Table: d.Table}
	id := func(name string) (string, error) {
		id, ok := t.ID(name)
		if !ok {
			return "", &lang.Error{Message: "table " + t.Name + " has no column " + name}
		}
		return id, nil
	}
	for _, name := range d.Columns {
		c, err := id(name)
		if err != nil {
			return nil, err
		}
		r.Columns = append(r.Columns, c)
	}
	switch d.Kind {
	case lang.RuleDefault:
		f, err := t.Field(t.ColumnIndex(d.Columns[0]), d.Default)
		if err != nil {
			return nil, fmt.Errorf("default: %w", err)
		}
		r.Default = f.Enc
	case lang.RuleCheck:
		c, err := aergosql.CompileCheck(d.Check)
		if err != nil {
			return nil, err
		}
		for _, name := range c.Columns() {
			if _, err := id(name); err != nil {
				return nil, err
			}
		}
		if name, alone := c.Column(); alone {
			at := t.ColumnIndex(name)
			if at >= 0 && t.Columns[at].Type != "bool" && t.Columns[at].Type != "any" {
				return nil, &lang.Error{Message: "column " + name + " is not a condition",
					Help: "compare it with a value, as in " + name + " > 0"}
			}
		}
		why := c.Never(func(name string) string { return t.Columns[t.ColumnIndex(name)].Type })
		if why != "" {
			return nil, &lang.Error{
				Message: "check (" + d.Check + ") refuses every row: " + why,
				Help:    "compare columns with values of their own type, or write CAST(" + c.Columns()[0] + " AS DECIMAL)",
			}
		}
		r.Text = c.Renamed(func(name string) string { c, _ := t.ID(name); return c })
		if r.Check, err = aergosql.CompileCheck(r.Text); err != nil {
			return nil, err
		}
		r.Columns = r.Check.Columns()
	}
	if r.ID == "" {
		r.ID = r.derivedID()
	}
	return r, nil
}

// derivedID returns the ID of an unnamed rule: its whole content, or a hash if that is not a valid name.
func (r *Rule) derivedID() string {
	parts := []string{string(r.Kind)}
	if r.Kind == lang.RuleCheck {
		parts = append(parts, r.Text)
	} else {
		parts = append(parts, r.Columns...)
	}
	if r.Table != "" {
		parts = append(parts, r.Table)
	}
	name := strings.ReplaceAll(strings.Join(parts, " "), `\`, "/")
	if len(name) <= maxID && value.CheckName(name) == nil {
		return name
	}
	return fmt.Sprintf("%s %x", r.Kind, sha256.Sum256([]byte(name)))[:len(r.Kind)+17]
}

// Field encodes the rule as a field of the schema, named by the rule's ID.
func (r *Rule) Field() value.Field {
	text := func(s string) []byte { return value.AppendText(nil, s) }
	elements := [][]byte{text(string(r.Kind))}
	switch r.Kind {
	case lang.RuleCheck:
		elements = append(elements, text(r.Text))
	case Closed:
		elements = append(elements, text(r.By))
	case HandedOver:
		elements = append(elements, encodeHandovers(r.Handovers)...)
	case Referenced:
	default:
		elements = append(elements, value.AppendTexts(nil, r.Columns))
	}
	if r.Table != "" {
		elements = append(elements, text(r.Table))
	}
	if r.Kind == lang.RuleDefault {
		elements = append(elements, r.Default)
	}
	return value.Field{Name: r.ID, Enc: value.AppendList(nil, elements...)}
}

// Parse reads a rule from a field of a schema. The error wraps object.ErrMalformed.
func Parse(f value.Field) (*Rule, error) {
	elements := slices.Collect(value.Elements(f.Enc))
	r := &Rule{ID: f.Name}
	text := func(i int) string {
		if i >= len(elements) {
			return ""
		}
		s, _ := value.AsText(elements[i])
		return string(s)
	}
	r.Kind = lang.RuleKind(text(0))
	if len(elements) > 1 {
		for c := range value.Elements(elements[1]) {
			s, _ := value.AsText(c)
			r.Columns = append(r.Columns, string(s))
		}
	}
	valid := len(r.Columns) > 0
	switch r.Kind {
	case lang.RuleRequired, lang.RuleUnique:
	case lang.RuleReferences:
		r.Table = text(2)
		valid = valid && key.CheckTable(r.Table) == nil
	case lang.RuleDefault:
		valid = valid && len(elements) == 3
		if valid {
			r.Default = elements[2]
		}
	case lang.RuleCheck:
		r.Text = text(1)
		var err error
		if r.Check, err = aergosql.CompileCheck(r.Text); err != nil {
			return nil, fmt.Errorf("rule %q: %w: %w", r.ID, object.ErrMalformed, err)
		}
		r.Columns, valid = r.Check.Columns(), true
	case Referenced:
		valid = true
	case Closed:
		r.By = text(1)
		valid = r.By != ""
	case HandedOver:
		r = HandoverRule(parseHandovers(elements[1:]))
		valid = r.ID == f.Name && len(r.Handovers) > 0
	default:
		valid = false
	}
	if !valid || !value.Same(r.Field().Enc, f.Enc) {
		return nil, fmt.Errorf("rule %q: %w", r.ID, object.ErrMalformed)
	}
	return r, nil
}

// Describe returns a readable description of the rule, with the columns' current names.
func (r *Rule) Describe(s *table.Schema) string {
	list := r.formatColumns(s, ", ")
	switch r.Kind {
	case lang.RuleCheck:
		return "check (" + r.Check.Renamed(s.NameOf) + ")"
	case lang.RuleReferences:
		return list + " refers to " + r.Table
	case lang.RuleDefault:
		return list + " is " + string(value.AppendPlain(nil, r.Default)) + " by default"
	case Closed:
		return "closed by contract " + r.By
	case Referenced:
		return "referred to"
	case HandedOver:
		return formatHandovers(r.Handovers, s)
	}
	return string(r.Kind) + " (" + list + ")"
}

// Set is a table with its rules.
type Set struct {
	*relation.Table
	Rules []*Rule
	By    string // the contract that has closed the table; empty for none
	// Referenced is set if rows of other tables may refer to this table's rows.
	Referenced bool
	Handovers  []Handover
}

// Of returns the rules in a table's schema, or nil if it has none. It skips rules that cannot be parsed; a
// transaction that adds such a rule is excluded.
func Of(name string, s *table.Schema) *Set {
	if s == nil || !s.HasRules() {
		return nil
	}
	set := &Set{Table: relation.Of(name, s)}
	for _, f := range s.Rules {
		r, err := Parse(f)
		if err != nil || set.Table == nil || r.Kind != HandedOver && s.Suspends(r.Columns) {
			continue
		}
		switch r.Kind {
		case Closed:
			set.By = r.By
		case Referenced:
			set.Referenced = true
		case HandedOver:
			set.Handovers = r.Handovers
		default:
			set.Rules = append(set.Rules, r)
		}
	}
	if set.Table == nil {
		return nil
	}
	return set
}

// values returns the values of row in the columns of r, and whether all of them are not NULL.
func (s *Set) values(r *Rule, row *relation.Row) ([]lang.Value, bool, error) {
	out := make([]lang.Value, len(r.Columns))
	for i, id := range r.Columns {
		at := s.IndexOfID(id)
		if at < 0 {
			return nil, false, nil // the column has been dropped
		}
		v, err := row.Value(at)
		if err != nil || v.Kind() == lang.Null {
			return nil, false, err
		}
		out[i] = v
	}
	return out, true, nil
}

// ruleEntries are the entries that unique-key and reference rules store in the state for one row.
type ruleEntries struct {
	unique []ruleEntry
	refers []ruleEntry
}

// ruleEntry identifies, by its state key, an extra entry that is stored for a row to enforce a unique key or
// a reference.
type ruleEntry struct {
	key  []byte
	rule *Rule
	row  []byte // for a reference, the state key of the referenced row
}

const uniquePrefix = string(byte(key.KindSystem)) + "uniq"

// entriesOf returns the extra state entries that are stored for row to enforce the table's unique keys and
// references. If the function only is not nil, it selects the rules to consider.
func (s *Set) entriesOf(row *relation.Row, only func(*Rule) bool) (out ruleEntries, err error) {
	for _, r := range s.Rules {
		if r.Kind != lang.RuleUnique && r.Kind != lang.RuleReferences || only != nil && !only(r) {
			continue
		}
		values, all, err := s.values(r, row)
		if err != nil {
			return out, err
		}
		if !all {
			continue
		}
		if r.Kind == lang.RuleUnique {
			out.unique = append(out.unique, ruleEntry{key: s.uniqueKey(r, values), rule: r})
			continue
		}
		tuple, ok, err := referredKey(values)
		if err != nil {
			return out, err
		}
		if !ok {
			tuple = nil // no row can have this key
		}
		to := key.RowFromEncoded(r.Table, tuple)
		out.refers = append(out.refers, ruleEntry{key: table.ReferenceCountKey(to), rule: r, row: to})
	}
	return out, nil
}

// uniqueKey returns the state key of the entry which records that the given values are in use under the
// uniqueness rule r.
func (s *Set) uniqueKey(r *Rule, values []lang.Value) []byte {
	b := object.AppendText(object.AppendText(nil, s.Name), r.ID)
	for _, v := range values {
		b = v.Identity(b)
	}
	id := object.Sum(b)
	return append([]byte(uniquePrefix), id[:]...)
}

// referredKey encodes values, which are texts and integers, as the key of a referenced row.
func referredKey(values []lang.Value) ([]byte, bool, error) {
	t := &relation.Table{Table: &lang.Table{}}
	return t.Tuple(values)
}

// WithDefaults appends default values to fields, the fields of a new row. It skips the columns that are
// already in fields, and the columns that the argument named lists.
func (s *Set) WithDefaults(fields []value.Field, named []string) []value.Field {
	for _, r := range s.Rules {
		if r.Kind != lang.RuleDefault || value.KindOf(r.Default) == value.KindNull || slices.Contains(named, s.Schema.NameOf(r.Columns[0])) {
			continue
		}
		if !slices.ContainsFunc(fields, func(f value.Field) bool { return f.Name == r.Columns[0] }) {
			fields = append(fields, value.Field{Name: r.Columns[0], Enc: r.Default})
		}
	}
	return fields
}
