package explain

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"aergo/ops/exchange"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/keytext"
	"aergo/table/value"
)

// summarizeSchemaCell returns what the authors of an open cell of a schema have done, as in "ann renamed qty
// to count, ben to amount". It returns "" if the cell has only one value.
func (d *describer) summarizeSchemaCell(ctx context.Context, o *OpenRecord) (string, error) {
	options := o.options()
	if len(options) < 2 || o.Field == cellmerge.Existence {
		return "", nil
	}

	var clauses []string
	var previous deed
	said := map[[2]string]bool{}
	for _, x := range options {
		author, did, err := d.findDeed(ctx, o, x)
		if err != nil {
			return "", err
		}
		if said[[2]string{author, string(x.Value)}] {
			continue
		}
		said[[2]string{author, string(x.Value)}] = true

		if did.outcome != "" && did.action == previous.action {
			clauses = append(clauses, author+" "+did.outcome)
		} else {
			clauses = append(clauses, strings.TrimSpace(author+" "+did.action+" "+did.outcome))
		}
		previous = did
	}
	return strings.Join(clauses, ", "), nil
}

// deed is what a transaction has done, in two parts, so that a sentence need not repeat the first: "renamed
// qty" and "to count".
type deed struct{ action, outcome string }

// findDeed returns the author of a value of a schema's cell, and what that author has done. A value that
// stands for an objection was not written by its transaction, which has worked on the table in another way.
func (d *describer) findDeed(ctx context.Context, o *OpenRecord, x Option) (author string, did deed, err error) {
	tableID, _ := splitStateKey(o.Row)
	w := schemaWording{tableID: tableID, now: table.ReadStoredSchema(o.Fields)}
	w.before = w.now
	by, err := d.findWriter(ctx, x.Tx)
	if err != nil || by == nil {
		return "somebody", w.describeField(o.Field, x.Value), err
	}

	batch := d.batches[x.Tx.Batch]
	seen, err := d.ledger.Block(ctx, batch.Mark.Block)
	var row []byte
	if err == nil {
		row, _, err = d.ledger.State(seen).Get(ctx, []byte(o.Row))
	}
	if ignoreMissing(err) != nil {
		return "", did, err
	}
	w.before = table.ReadStoredSchema(row) // without it, things are called by their first names

	ops, words, err := d.read.Read(ctx, batch, x.Tx.Index)
	return by.Author.Name, w.describeTransaction(o.Field, x.Value, ops, words), ignoreMissing(err)
}

// schemaWording puts changes of one table into words.
type schemaWording struct {
	tableID     string
	before, now table.StoredSchema // as the author saw it, and as the branch shows it
}

func (w schemaWording) tableName() string {
	name, _ := value.AsText(w.before[table.NameField])
	return cmp.Or(string(name), w.tableID)
}

// columnName returns the name by which the author knew a column.
func (w schemaWording) columnName(id string) string {
	c, isKnown := w.before.Column(id)
	if !isKnown && strings.Contains(id, "~") { // otherwise the ID is the name under which the column began
		c, _ = w.now.Column(id)
	}
	return c.Name
}

// describeTransaction returns the deed of a transaction that stands for the value v in a field of the schema.
func (w schemaWording) describeTransaction(field string, v []byte, ops []table.Op, words []exchange.Operation) deed {
	_, id, _ := table.SplitPartField(field)
	subject := "table " + w.tableName()
	if id != "" {
		subject = w.columnName(id)
	}
	if len(words) == 1 && words[0].Call != nil {
		return deed{action: "changed " + subject + " by a call of " + words[0].Call.Contract + "." + words[0].Call.Function}
	}

	var deeds []deed
	for i := range ops {
		op := &ops[i]
		switch {
		case op.Code == table.Define && op.Table == w.tableID && argOf(op, field) != nil:
			return w.describeField(field, v)
		case op.Code == table.Define:
			deeds = append(deeds, w.describeDefinition(op, id)...)
		case op.Table != w.tableID || op.Code == table.Del:
		case id == "" || argOf(op, id) != nil:
			deeds = append(deeds, describeEdit(op, subject, id))
		}
	}
	return append(deeds, w.describeField(field, v))[0]
}

// describeEdit returns the deed of an operation on a row. id is the column that matters, or "" for the table.
func describeEdit(op *table.Op, subject, id string) deed {
	key, _ := rowkey.Decode(op.Tuple) // the decoder has checked it
	row := "row " + keytext.Format(key)
	switch {
	case id == "" && op.MakesRow():
		return deed{action: "added " + row + " to " + subject}
	case id == "":
		return deed{action: "edited " + row + " of " + subject}
	case op.MakesRow():
		return deed{action: "added " + row + " with a value for " + subject}
	}
	return deed{action: "edited " + subject + " in " + row}
}

// describeDefinition returns the deeds of a Define operation, first those about the column with the given ID.
func (w schemaWording) describeDefinition(op *table.Op, id string) []deed {
	var first, later []deed
	for _, f := range op.Fields {
		part, of, _ := table.SplitPartField(f.Name)
		v := f.Value
		if value.Absent(v) {
			v = nil
		}
		switch {
		case op.Table != w.tableID && table.ReferencedTable(f.Name, v) == w.tableID:
			first = append(first, deed{action: "made " + op.Table + " refer to " + w.tableName()})
		case op.Table != w.tableID || part == table.WasPart:
		case id != "" && of == id: // before its definition, which an undeclared field gets along with any change
			first = slices.Insert(first, 0, w.describeField(f.Name, v))
		case id != "" && f.Name == table.ColumnField(id):
			first = append(first, w.describeField(f.Name, v))
		default:
			later = append(later, w.describeField(f.Name, v))
		}
	}
	return slices.Concat(first, later)
}

// describeField returns the deed of setting a field of the schema to v, which is nil to remove it.
func (w schemaWording) describeField(field string, v []byte) deed {
	if part, id, ok := table.SplitPartField(field); ok {
		return w.describePart(part, id, v)
	}
	if c, ok := table.ParseColumn(field, v); ok {
		return w.describeColumn(c)
	}

	name, _ := value.AsText(v)
	switch {
	case field == table.DroppedField && v == nil:
		return deed{action: "kept table " + w.tableName()}
	case field == table.DroppedField:
		return deed{action: "dropped table " + w.tableName()}
	case field == table.NameField:
		return deed{"renamed table " + w.tableName(), "to " + cmp.Or(string(name), w.tableID)}
	case v == nil:
		return deed{action: "removed " + table.DescribeSchemaField(field)}
	case field == table.KeyField || table.IsIndexField(field):
		var columns []string
		for e := range value.Elements(v) {
			id, _ := value.AsText(e)
			columns = append(columns, w.columnName(string(id)))
		}
		return deed{"put " + table.DescribeSchemaField(field), "on (" + strings.Join(columns, ", ") + ")"}
	}
	return deed{"set " + table.DescribeSchemaField(field), "to " + string(value.AppendPlain(nil, v))}
}

func (w schemaWording) describePart(part table.Part, id string, v []byte) deed {
	base, _ := w.now.Definition(id)
	c, name := part.Apply(base, v), w.columnName(id)
	switch {
	case part == table.NamePart && c.Name == name:
		return deed{action: "gave a column the name " + name}
	case part == table.NamePart:
		return deed{"renamed " + name, "to " + c.Name}
	case part == table.TypePart:
		return deed{"changed the type of " + name, "to " + c.Type.String()}
	case part == table.DroppedPart && c.Dropped:
		return deed{action: "dropped " + name}
	case part == table.DroppedPart:
		return deed{action: "kept " + name}
	case part == table.CounterPart && c.Counter:
		return deed{action: "made " + name + " a counter"}
	case part == table.CounterPart:
		return deed{action: "stopped " + name + " from counting"}
	}
	return deed{action: "changed " + table.DescribeSchemaField(part.Field(name))}
}

// describeColumn returns the deed of defining a column as a whole, which adds it from edition 3 on.
func (w schemaWording) describeColumn(c table.Column) deed {
	was, isKnown := w.before.Column(c.Field())
	switch {
	case c.Dropped:
		return deed{action: "dropped " + c.Name}
	case !isKnown:
		return deed{"added " + c.Name, "as " + c.Type.String()}
	case was.Name != c.Name:
		return deed{"renamed " + was.Name, "to " + c.Name}
	}
	return deed{"changed the type of " + c.Name, "to " + c.Type.String()}
}
