package pgschema

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
	"aergo/table/value"
)

// Kind is the kind of a constraint, with the codes that pg_constraint uses.
type Kind string

// The kinds of constraint.
const (
	PrimaryKey Kind = "p"
	Unique     Kind = "u"
	ForeignKey Kind = "f"
	Check      Kind = "c"
)

// Action is the ON DELETE or ON UPDATE action of a foreign key.
type Action string

// The referential actions.
const (
	NoAction   Action = ""
	Restrict   Action = "RESTRICT"
	Cascade    Action = "CASCADE"
	SetNull    Action = "SET NULL"
	SetDefault Action = "SET DEFAULT"
)

// Constraint is a constraint of a table, or a unique index on plain columns.
type Constraint struct {
	Name    string
	Kind    Kind
	Columns []int
	Rule    string // the ID of the rule that enforces it; empty if none does
	Check   string // the condition of a check
	IsIndex bool   // the constraint was made by CREATE UNIQUE INDEX
	Comment string
	// IsDeclared is set if Check is written in Postgres' dialect rather than in the expression language of
	// aergo's schema rules.
	IsDeclared bool

	Options
}

// Options are the parts of a constraint that need no conversion when they are stored.
type Options struct {
	Table string   `json:"table,omitempty"` // the ID of the table that a foreign key refers to
	Key   []string `json:"key,omitempty"`   // the IDs of the referenced columns; nil for that table's key

	OnDelete     Action `json:"on delete,omitempty"`
	OnUpdate     Action `json:"on update,omitempty"`
	IsDeferrable bool   `json:"deferrable,omitempty"`
	IsDeferred   bool   `json:"deferred,omitempty"`
	// Included has the IDs of the columns after INCLUDE, which only the catalog shows.
	Included []string `json:"include,omitempty"`
}

// Actions returns the clauses that follow REFERENCES in SQL, each after a space.
func (o *Options) Actions() (text string) {
	if o.OnUpdate != NoAction {
		text += " ON UPDATE " + string(o.OnUpdate)
	}
	if o.OnDelete != NoAction {
		text += " ON DELETE " + string(o.OnDelete)
	}
	if o.IsDeferrable {
		text += " DEFERRABLE"
	}
	if o.IsDeferred {
		text += " INITIALLY DEFERRED"
	}
	return text
}

// ConstraintRecord is the content of the schema note about a constraint. There is no note if the schema rule
// that enforces the constraint already describes it completely.
type ConstraintRecord struct {
	Kind    Kind     `json:"kind"`
	Columns []string `json:"columns,omitempty"` // column IDs
	Check   string   `json:"check,omitempty"`
	IsIndex bool     `json:"index,omitempty"`
	// HasRule is set if a rule of the same name enforces the constraint. This record is ignored if that rule
	// is missing.
	HasRule bool `json:"rule,omitempty"`
	Options
}

// Index is an index that is not represented as a Constraint.
type Index struct {
	Name     string
	Columns  []int // the column of each element; -1 for an expression
	IsStored bool  // the schema declares an index of this name, which queries use
	Comment  string
	IndexRecord
}

// IndexRecord describes an index that is more than a list of plain columns. It is stored as a note in the
// table's schema. Its expressions refer to columns by ID in the stored note, and by name when the record is
// part of an [Index].
type IndexRecord struct {
	Method   string         `json:"method,omitempty"` // empty for btree
	Elements []IndexElement `json:"elements"`
	Where    string         `json:"where,omitempty"`
	IsUnique bool           `json:"unique,omitempty"`
	// HasIndex is set if the schema declares an index of the same name. If HasIndex is set and that index is
	// missing, this record is ignored.
	HasIndex bool `json:"stored,omitempty"`
	// Included has the IDs of the columns after INCLUDE, which only the catalog shows.
	Included []string `json:"include,omitempty"`
}

// ElementList returns the elements as SQL writes them between the brackets.
func (r *IndexRecord) ElementList() string {
	elements := lists.Map(r.Elements, func(e IndexElement) string { return strings.TrimSpace(e.Value + " " + e.Options) })
	return strings.Join(elements, ", ")
}

// IndexElement is a column or an expression of an index.
type IndexElement struct {
	Value   string `json:"value"`
	Options string `json:"options,omitempty"` // such as DESC NULLS LAST
}

// IsUnique reports whether c is a primary key or a unique constraint.
func (c *Constraint) IsUnique() bool { return c.Kind == PrimaryKey || c.Kind == Unique }

// ChooseName returns the name that Postgres gives to an object of a table, such as orders_id_seq. It appends
// a number while isTaken reports true.
func ChooseName(tableName string, columns []string, suffix string, isTaken func(name string) bool) string {
	for n, label := 1, suffix; ; n, label = n+1, suffix+strconv.Itoa(n) {
		first, second := tableName, strings.Join(columns, "_")
		available := pgparse.MaxNameBytes - len(label) - 1 - min(len(second), 1)
		for len(first)+len(second) > available {
			if len(first) > len(second) {
				first = first[:len(first)-1]
			} else {
				second = second[:len(second)-1]
			}
		}
		parts := slices.DeleteFunc([]string{first, second, label}, func(part string) bool { return part == "" })
		name := strings.ToValidUTF8(strings.Join(parts, "_"), "")
		if !isTaken(name) {
			return name
		}
	}
}

// ConstraintName returns the name that Postgres gives to a constraint.
func ConstraintName(tableName string, kind Kind, columns []string, isTaken func(name string) bool) string {
	suffix := "check"
	switch kind {
	case PrimaryKey:
		suffix, columns = "pkey", nil
	case Unique:
		suffix = "key"
	case ForeignKey:
		suffix = "fkey"
	case Check:
		if len(columns) != 1 {
			columns = nil
		}
	}
	return ChooseName(tableName, columns, suffix, isTaken)
}

func (t *Table) readConstraints() {
	if t.HasPrimaryKey() {
		t.addConstraint(&Constraint{Name: t.Schema.Note(KeyNote), Kind: PrimaryKey, Columns: t.Key})
	}
	if t.Schema == nil {
		return
	}

	t.IsReferenced = t.Schema.Note(ReferencedNote) != ""
	if set := rule.Of(t.Name, t.Schema); set != nil {
		t.IsReferenced = t.IsReferenced || set.Referenced
		for _, r := range set.Rules {
			t.readRule(r)
		}
	}
	for _, x := range t.Schema.Indexes {
		if columns, ok := t.ColumnsByID(x.Columns); ok {
			index := &Index{Name: x.Name, Columns: columns, IsStored: true, Comment: t.Schema.Note(NoteName(RemarkNote, x.Name))}
			for _, name := range t.Names(columns) {
				index.Elements = append(index.Elements, IndexElement{Value: pgparse.Identifier(name)})
			}
			t.Indexes = append(t.Indexes, index)
		}
	}

	for _, note := range slices.Sorted(maps.Keys(t.Schema.Notes)) {
		switch topic, name, _ := strings.Cut(note, "."); topic {
		case ConstraintNote:
			t.readConstraintNote(name, t.Schema.Notes[note])
		case IndexNote:
			t.readIndexNote(name, t.Schema.Notes[note])
		}
	}
}

func (t *Table) addConstraint(c *Constraint) {
	if c.Name == "" {
		c.Name = ConstraintName(t.Name, c.Kind, t.Names(c.Columns), func(name string) bool { return t.Constraint(name) != nil })
	}
	c.Comment = t.Schema.Note(NoteName(RemarkNote, c.Name))
	t.Constraints = append(t.Constraints, c)
}

func (t *Table) readRule(r *rule.Rule) {
	columns, ok := t.ColumnsByID(r.Columns)
	if !ok {
		return
	}
	c := &Constraint{Name: r.ID, Columns: columns, Rule: r.ID}
	if strings.HasPrefix(r.ID, string(r.Kind)+" ") { // the ID was generated, so the rule has no name
		c.Name = ""
	}

	switch r.Kind {
	case lang.RuleRequired:
		for _, i := range columns {
			t.Columns[i].NotNull = true
		}
		return
	case lang.RuleDefault:
		if column := &t.Columns[columns[0]]; value.KindOf(r.Default) != value.KindNull {
			column.Default = t.showRuleDefault(column, r.Default)
		}
		return
	case lang.RuleUnique:
		c.Kind = Unique
	case lang.RuleReferences:
		c.Kind, c.Table = ForeignKey, r.Table
	case lang.RuleCheck:
		c.Kind, c.Check = Check, r.Check.Renamed(t.Schema.NameOf)
		if len(columns) == 1 && t.Columns[columns[0]].applyPrecisionCheck(c.Check) {
			return
		}
	default:
		return
	}
	t.addConstraint(c)
}

// PrecisionCheck returns the condition by which a rule bounds the digits of a decimal column. It has the form
// that aergo sql gives to DECIMAL(precision, scale).
func PrecisionCheck(column string, precision, scale int) string {
	return "round(" + column + ", " + strconv.Itoa(scale) + ") = " + column + " AND abs(" + column + ") < 1" +
		strings.Repeat("0", precision-scale)
}

// applyPrecisionCheck reports whether check has the form of a PrecisionCheck. If so, it sets the column's
// precision and scale.
func (c *Column) applyPrecisionCheck(check string) bool {
	name, _, _ := strings.Cut(strings.TrimPrefix(check, "round("), ", ")
	rest, isRounded := strings.CutPrefix(check, "round("+name+", ")
	digits, zeros, isBounded := strings.Cut(rest, ") = "+name+" AND abs("+name+") < 1")
	scale, err := strconv.Atoi(digits)
	if c.Type != pgtype.Numeric || !isRounded || !isBounded || err != nil || strings.Trim(zeros, "0") != "" {
		return false
	}
	_, mod, err := pgtype.Lookup("numeric", []int{scale + len(zeros), scale}, false)
	if err == nil {
		c.Mod = mod
	}
	return err == nil
}

func (t *Table) readConstraintNote(name, text string) {
	var r ConstraintRecord
	if !decode(text, &r) {
		return
	}
	columns, ok := t.ColumnsByID(r.Columns)
	check, _, isCurrent := t.showExpression(r.Check)
	if !ok || !isCurrent {
		return
	}

	existing := t.Constraint(name)
	switch {
	case r.HasRule && existing != nil && existing.Kind == r.Kind && existing.Table == r.Table && SameColumns(existing.Columns, columns):
		existing.Columns, existing.IsIndex, existing.Options = columns, r.IsIndex, r.Options
		existing.Check = cmp.Or(check, existing.Check)
		existing.IsDeclared = check != ""
	case r.HasRule || existing != nil:
	case r.Kind == Check && check != "", r.Kind == ForeignKey && len(r.Key) == len(columns) && len(columns) > 0:
		t.addConstraint(&Constraint{Name: name, Kind: r.Kind, Columns: columns, Check: check, IsDeclared: check != "", Options: r.Options})
	}
}

// RecordedOptions returns the options in the note about a constraint that a rule enforces, or those of c.
func (t *Table) RecordedOptions(c *Constraint) Options {
	var r ConstraintRecord
	if decode(t.Schema.Note(NoteName(ConstraintNote, c.Name)), &r) && r.HasRule && r.Kind == c.Kind {
		return r.Options
	}
	return c.Options
}

func (t *Table) readIndexNote(name, text string) {
	index := &Index{Name: name, Comment: t.Schema.Note(NoteName(RemarkNote, name))}
	if !decode(text, &index.IndexRecord) || len(index.Elements) == 0 {
		return
	}
	var ok bool
	if index.Where, _, ok = t.showExpression(index.Where); !ok {
		return
	}
	for i, e := range index.Elements {
		shown, columns, ok := t.showExpression(e.Value)
		if !ok {
			return
		}
		column := -1
		if len(columns) == 1 && shown == pgparse.Identifier(t.Columns[columns[0]].Name) {
			column = columns[0]
		}
		index.Elements[i].Value = shown
		index.Columns = append(index.Columns, column)
	}

	at := slices.IndexFunc(t.Indexes, func(x *Index) bool { return x.Name == name })
	switch {
	case index.HasIndex && at >= 0:
		index.IsStored = true
		t.Indexes[at] = index
	case !index.HasIndex && at < 0:
		t.Indexes = append(t.Indexes, index)
	}
}
