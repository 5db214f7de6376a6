package explain

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"aergo/branch/conflicts"
	"aergo/contract/rule"
	"aergo/ops/exchange"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/keytext"
	"aergo/table/value"
)

// summarizeSchemaCell describes the changes in an undecided conflict about a field of a schema, as in "ann
// renamed qty to count, ben to amount". It returns "" if the field has only one value and no change is
// waiting to be applied.
func (d *describer) summarizeSchemaCell(ctx context.Context, o *OpenRecord) (string, error) {
	options := o.options()
	if o.Field == cellmerge.Existence {
		return "", nil
	}
	if len(options) < 2 {
		return d.summarizeWaiting(ctx, o)
	}

	if o.Field == table.NameField { // the record names only one writer of the shown name
		open, err := conflicts.Cells(ctx, d.ledger.State(d.at), o.Row)
		if err != nil {
			return "", err
		}
		for _, a := range open[o.Field] {
			if a.By != (cellmerge.Tx{}) && value.Equal(a.Value, o.Shown.Value) {
				options = append(options, Option{Tx: exchange.TxID(a.By), Value: o.Shown.Value})
			}
		}
	}

	var order [][2]string // authors and values
	phrases := map[[2]string]phrase{}
	for _, x := range options {
		author, change, err := d.findPhrase(ctx, o, x)
		if err != nil {
			return "", err
		}
		claim := [2]string{author, string(x.Value)}
		first, isKnown := phrases[claim]
		if !isKnown {
			order = append(order, claim)
		}
		if !isKnown || first.isOtherTable && !change.isOtherTable {
			phrases[claim] = change
		}
	}

	var clauses []string
	var previous phrase
	for _, claim := range order {
		author, change := claim[0], phrases[claim]
		if change.outcome != "" && change.action == previous.action {
			clauses = append(clauses, author+" "+change.outcome)
		} else {
			clauses = append(clauses, strings.TrimSpace(author+" "+change.action+" "+change.outcome))
		}
		previous = change
	}
	return strings.Join(clauses, ", "), nil
}

// setDefinedName fills in the missing values in a conflict about a column's name. An absent value stands for
// the name in the column's definition, which is where edition 2 stores a new name.
func setDefinedName(o *OpenRecord, c *exchange.OpenCell) {
	part, id, _ := table.SplitPartField(o.Field)
	if part != table.NamePart {
		return
	}
	defined, _ := table.ReadStoredSchema(o.Fields).Definition(id)
	for _, v := range c.Versions() {
		if v.Known && !v.Exists && defined.Name != "" {
			v.Exists = true
			v.Value = value.AppendText(nil, defined.Name)
		}
	}
}

// summarizeWaiting describes the changes to a field of a schema that a merge could not apply yet, such as a
// new rule that an existing row breaks.
func (d *describer) summarizeWaiting(ctx context.Context, o *OpenRecord) (string, error) {
	tableID, _ := splitStateKey(o.Row)
	var clauses []string
	for _, x := range o.Others {
		by, err := d.findWriter(ctx, x.Tx)
		if err != nil || by == nil {
			return "", err
		}
		ops, _, err := d.read.Read(ctx, x.Tx)
		at := slices.IndexFunc(ops, func(op table.Op) bool {
			return op.Code == table.Define && op.Table == tableID && argOf(&op, o.Field) != nil
		})
		if err != nil || at < 0 {
			return "", ignoreMissing(err)
		}

		if v := argOf(&ops[at], o.Field).Value; !value.Absent(v) {
			x.Value = v
		}
		author, change, err := d.findPhrase(ctx, o, x)
		if err != nil {
			return "", err
		}
		clauses = append(clauses, strings.TrimSpace(author+" "+change.action+" "+change.outcome))
	}
	return strings.Join(clauses, ", "), nil
}

// phrase describes a change in two parts, such as "renamed qty" and "to count", so that a sentence about two
// such changes need not repeat the first part.
type phrase struct {
	action, outcome string
	// isOtherTable is true if the change is to a table other than the table whose schema is in conflict. Such
	// a change is shown only if its author has not also changed the table in conflict.
	isOtherTable bool
}

// findPhrase returns the author of x, an alternative in a conflict about a field of a schema, and a
// description of that author's change. The transaction of x need not have written the field: it may be listed
// as an objection, because it changed the table in another way.
func (d *describer) findPhrase(ctx context.Context, o *OpenRecord, x Option) (author string, change phrase, err error) {
	tableID, _ := splitStateKey(o.Row)
	w := schemaPhraser{tableID: tableID, current: table.ReadStoredSchema(o.Fields), row: o.Fields}
	w.before = w.current
	by, err := d.findWriter(ctx, x.Tx)
	if err != nil || by == nil {
		return "somebody", w.describeField(o.Field, x.Value), err
	}

	row, err := d.readSeenRow(ctx, x.Tx, o.Row)
	if ignoreMissing(err) != nil {
		return "", change, err
	}
	w.before = table.ReadStoredSchema(row) // if the row is missing, the original names are used

	ops, words, err := d.read.Read(ctx, x.Tx)
	if o.Field == table.NameField && len(ops) > 0 {
		return by.Author.Name, w.describeNameClaim(ops), nil
	}
	return by.Author.Name, w.describeTransaction(o.Field, x.Value, ops, words), ignoreMissing(err)
}

// schemaPhraser describes the changes to one table in words.
type schemaPhraser struct {
	tableID         string
	before, current table.StoredSchema // the schema that the author saw, and the schema on the branch
	row             []byte             // the encoding of current
}

func (w schemaPhraser) tableName() string {
	name, _ := value.AsText(w.before[table.NameField])
	return cmp.Or(string(name), w.tableID)
}

// columnName returns the name by which the author knew a column.
func (w schemaPhraser) columnName(id string) string {
	c, isKnown := w.before.Column(id)
	if !isKnown && strings.Contains(id, "~") { // an ID without "~" is the column's original name
		c, _ = w.current.Column(id)
	}
	return c.Name
}

// describeTransaction describes a transaction that is involved in a conflict about a field of the schema. v
// is the candidate value for which the conflict lists the transaction.
func (w schemaPhraser) describeTransaction(field string, v []byte, ops []table.Op, words []exchange.Operation) phrase {
	_, id, _ := table.SplitPartField(field)
	subject := "table " + w.tableName()
	if id != "" {
		subject = w.columnName(id)
	}
	if len(words) == 1 && words[0].Call != nil {
		return phrase{action: "changed " + subject + " by calling " + words[0].Call.Contract + "." + words[0].Call.Function}
	}

	var phrases []phrase
	for i := range ops {
		op := &ops[i]
		switch {
		case op.Code == table.Define && op.Table == w.tableID && argOf(op, field) != nil:
			return w.describeField(field, v)
		case op.Code == table.Define:
			phrases = append(phrases, w.describeDefinition(op, id)...)
		case op.Table != w.tableID || op.Code == table.Del:
		case id == "" || argOf(op, id) != nil:
			phrases = append(phrases, describeEdit(op, subject, id))
		}
	}
	if len(phrases) == 0 && field == table.DroppedField && v == nil && len(ops) > 0 && ops[0].Table != w.tableID {
		return phrase{action: "changed table " + ops[0].Table + ", which depends on it", isOtherTable: true}
	}
	return append(phrases, w.describeField(field, v))[0]
}

// describeNameClaim describes a transaction that is listed in a conflict about the table's name. The
// transaction has either renamed this table or claimed the same name for another table.
func (w schemaPhraser) describeNameClaim(ops []table.Op) phrase {
	change := phrase{action: "created table " + ops[0].Table}
	if ops[0].Code != table.Define {
		change = describeEdit(&ops[0], "table "+ops[0].Table, "")
	}
	for i := range ops {
		name := argOf(&ops[i], table.NameField)
		switch {
		case ops[i].Code != table.Define || name == nil:
		case ops[i].Table == w.tableID:
			return w.describeField(table.NameField, name.Value)
		default:
			change = schemaPhraser{tableID: ops[i].Table}.describeField(table.NameField, name.Value)
		}
	}
	change.isOtherTable = true
	return change
}

// describeEdit describes an operation on a row. id is the column in conflict, or "" if the conflict is about
// the table.
func describeEdit(op *table.Op, subject, id string) phrase {
	key, _ := rowkey.Decode(op.Tuple) // the decoder has validated the key
	row := "row " + keytext.Format(key)
	switch {
	case id == "" && op.MakesRow():
		return phrase{action: "added " + row + " to " + subject}
	case id == "":
		return phrase{action: "edited " + row + " of " + subject}
	case op.MakesRow():
		return phrase{action: "added " + row + " with a value for " + subject}
	}
	return phrase{action: "edited " + subject + " in " + row}
}

// describeDefinition describes a Define operation, starting with the column that has the given ID.
func (w schemaPhraser) describeDefinition(op *table.Op, id string) []phrase {
	var first, later []phrase
	for _, f := range op.Fields {
		part, of, _ := table.SplitPartField(f.Name)
		v := f.Value
		if value.Absent(v) {
			v = nil
		}
		switch {
		case op.Table != w.tableID && table.ReferencedTable(f.Name, v) == w.tableID:
			first = append(first, phrase{action: "made " + op.Table + " refer to " + w.tableName()})
		case op.Table != w.tableID || part == table.WasPart:
		case id != "" && of == id: // put a part before the definition, which any change to an undeclared field also writes
			first = slices.Insert(first, 0, w.describeField(f.Name, v))
		case id != "" && f.Name == table.ColumnField(id):
			first = append(first, w.describeField(f.Name, v))
		default:
			later = append(later, w.describeField(f.Name, v))
		}
	}
	return slices.Concat(first, later)
}

// describeField describes setting a field of the schema to v. A nil v removes the field.
func (w schemaPhraser) describeField(field string, v []byte) phrase {
	if part, id, ok := table.SplitPartField(field); ok {
		return w.describePart(part, id, v)
	}
	if c, ok := table.ParseColumn(field, v); ok {
		return w.describeColumn(c)
	}

	name, _ := value.AsText(v)
	switch {
	case field == table.DroppedField && v == nil:
		return phrase{action: "kept table " + w.tableName()}
	case field == table.DroppedField:
		return phrase{action: "dropped table " + w.tableName()}
	case field == table.NameField:
		return phrase{action: "renamed table " + w.tableName(), outcome: "to " + cmp.Or(string(name), w.tableID)}
	case v == nil:
		return phrase{action: "removed " + table.DescribeSchemaField(field)}
	case field == table.KeyField || table.IsIndexField(field):
		var columns []string
		for e := range value.Elements(v) {
			id, _ := value.AsText(e)
			columns = append(columns, w.columnName(string(id)))
		}
		return phrase{action: "put " + table.DescribeSchemaField(field), outcome: "on (" + strings.Join(columns, ", ") + ")"}
	}
	words := w.describeRule(field, v)
	if words != "" {
		return phrase{action: "set the rule", outcome: `"` + words + `"`}
	}
	return phrase{action: "set " + table.DescribeSchemaField(field), outcome: "to " + string(value.AppendPlain(nil, v))}
}

// describeRule returns a rule as aergo schema shows it, or "" if the field holds none.
func (w schemaPhraser) describeRule(field string, v []byte) string {
	id, isRule := table.RuleID(field)
	r, err := rule.Parse(value.Field{Name: id, Enc: v})
	if !isRule || err != nil {
		return ""
	}
	schema, err := table.ParseSchema(w.row)
	if err != nil {
		return ""
	}
	return r.Describe(schema)
}

func (w schemaPhraser) describePart(part table.Part, id string, v []byte) phrase {
	base, _ := w.current.Definition(id)
	c, name := part.Apply(base, v), w.columnName(id)
	switch {
	case part == table.NamePart && c.Name == name:
		return phrase{action: "named a column " + name}
	case part == table.NamePart:
		return phrase{action: "renamed " + name, outcome: "to " + c.Name}
	case part == table.TypePart:
		return phrase{action: "changed the type of " + name, outcome: "to " + c.Type.String()}
	case part == table.DroppedPart && c.Dropped:
		return phrase{action: "dropped " + name}
	case part == table.DroppedPart:
		return phrase{action: "kept " + name}
	case part == table.CounterPart && c.Counter:
		return phrase{action: "made " + name + " a counter"}
	case part == table.CounterPart:
		return phrase{action: "made " + name + " an ordinary column"}
	}
	return phrase{action: "changed " + table.DescribeSchemaField(part.Field(name))}
}

// describeColumn describes writing a column's whole definition. From edition 3 on, that always adds the
// column.
func (w schemaPhraser) describeColumn(c table.Column) phrase {
	was, isKnown := w.before.Column(c.Field())
	switch {
	case c.Dropped:
		return phrase{action: "dropped " + c.Name}
	case !isKnown:
		return phrase{action: "added " + c.Name, outcome: "as " + c.Type.String()}
	case was.Name != c.Name:
		return phrase{action: "renamed " + was.Name, outcome: "to " + c.Name}
	}
	return phrase{action: "changed the type of " + c.Name, outcome: "to " + c.Type.String()}
}
