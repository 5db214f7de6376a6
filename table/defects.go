package table

import (
	"fmt"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Edition 2 merges the fields of a schema row as it merges any list, element by element. If two branches
// rename the column ["integer", 1], each appends a record, and the result has two records:
//
//	["integer", 1, {name: "amount"}, {name: "count"}]
//
// Such blocks remain valid. This file finds the defects that they leave in a schema row, and computes
// repairs. Executing a block never depends on this code.

// SchemaError reports a field of a schema row that does not decode. It wraps object.ErrMalformed.
type SchemaError struct{ Field string }

func (e *SchemaError) Error() string {
	return fmt.Sprintf("schema field %q: %v", e.Field, object.ErrMalformed)
}

func (e *SchemaError) Unwrap() error { return object.ErrMalformed }

// Hint returns the command that repairs the schema.
func (e *SchemaError) Hint() string {
	return "a merge by an earlier version damaged this table's schema; run aergo fsck --repair"
}

// SchemaDefect is a field of a schema row that does not decode, or that contradicts the rest of the schema.
type SchemaDefect struct {
	Field   string
	Problem string // a clause for messages, such as `column "qty" cannot be read`
	// IsUnreadable reports whether the defect makes ParseSchema fail.
	IsUnreadable bool
	// Repaired is a valid value for the field. It is derived from the row alone, so that clones that repair
	// the same defect agree. It is nil if no value can be derived, as for a key or an index.
	Repaired []byte
}

// FindSchemaDefects returns the defects of a schema row, in the order of their fields.
func FindSchemaDefects(row []byte) []SchemaDefect {
	row = ShowSchemaRow(row)
	keyList, _ := Lookup(row, schemaKeyField)
	key, _ := parseKeyColumns(keyList)

	var defects []SchemaDefect
	for name, enc := range Fields(row) {
		field := string(name)
		c, isColumn := ParseColumn(field, enc)
		defect := SchemaDefect{Field: field}
		switch {
		case !IsValidSchemaField(field, enc):
			defect.Problem = DescribeSchemaField(field) + " cannot be read"
			defect.IsUnreadable = true
			c, isColumn = recoverColumn(field, enc)
		case isColumn && c.Dropped && slices.Contains(key, c.Field()):
			defect.Problem = fmt.Sprintf("column %q is dropped, but is part of the key", c.Name)
		case isColumn && c.Counter && !c.CanCount():
			defect.Problem = fmt.Sprintf("column %q is a counter, but has the type %s", c.Name, c.Type)
		default:
			continue
		}

		if isColumn {
			c.Dropped = c.Dropped && !slices.Contains(key, c.Field())
			c.Counter = c.Counter && c.CanCount()
			defect.Repaired = c.Cell().Enc
		}
		defects = append(defects, defect)
	}
	return defects
}

// recoverColumn repairs a column definition that has several records by combining them, and reports whether
// it could. Of two names the first in byte order is kept, and the other becomes a former name. The column
// stays dropped only if all records mark it as dropped, since a drop hides values.
func recoverColumn(field string, enc []byte) (Column, bool) {
	elements := slices.Collect(value.Elements(enc))
	if len(elements) < 3 {
		return Column{}, false
	}
	out, ok := ParseColumn(field, value.AppendList(nil, elements[:2]...))
	if !ok {
		return Column{}, false
	}

	var names []string
	out.Dropped = true
	for _, record := range elements[2:] {
		c, ok := ParseColumn(field, value.AppendList(nil, elements[0], elements[1], record))
		out.Dropped = out.Dropped && c.Dropped && ok
		if !ok {
			continue
		}
		out.Counter = out.Counter || c.Counter
		out.Found = out.Found || c.Found
		out.Declared = out.Declared || c.Declared
		out.Digits = max(out.Digits, c.Digits)
		out.Was += c.Was
		if c.ID != "" {
			names = append(names, c.Name)
		}
	}
	if len(names) > 0 {
		out.Rename(slices.Min(names))
	}
	out.addFormerNames(names...)
	return out, true
}

// ParseRepairedSchema is ParseSchema for a row that may have defects. It reads the row as repaired, without
// the fields that have no repair. Damaged rows stay in the history permanently, and the history must remain
// readable.
func ParseRepairedSchema(row []byte) (*Schema, error) {
	s, err := ParseSchema(row)
	if err == nil {
		return s, nil
	}

	var repair execution.Effect
	for _, d := range FindSchemaDefects(row) {
		roweffect.AddField(&repair, d.Field, d.Repaired)
	}
	row, _, err = Apply(nil, row, true, &repair)
	if err != nil {
		return nil, err
	}
	return ParseSchema(row)
}

// IsValidSchemaField reports whether ParseSchema accepts a field with this value.
func IsValidSchemaField(field string, enc []byte) bool {
	_, isRule := RuleID(field)
	_, isIndex := parseIndex(field, enc)
	_, isCell := parseCell(field, enc)
	_, _, isNote := parseNote(field, enc)
	return isRule || isIndex || isCell || isNote || isValidPart(field, enc)
}

// ParseColumn decodes a field of a schema row, and reports whether it defines a column.
func ParseColumn(field string, enc []byte) (Column, bool) {
	c, ok := parseCell(field, enc)
	return c, ok && field != schemaKeyField
}

// IsColumnField reports whether a field of a schema row is named like the definition of a column.
func IsColumnField(field string) bool { return strings.HasPrefix(field, columnPrefix) }

// DescribeSchemaField names a field of a schema row for messages: `column "qty"`, `the key`.
func DescribeSchemaField(field string) string {
	for _, kind := range [...][2]string{{columnPrefix, "column"}, {indexPrefix, "index"}, {rulePrefix, "rule"}} {
		name, ok := strings.CutPrefix(field, kind[0])
		if ok {
			return fmt.Sprintf("%s %q", kind[1], name)
		}
	}
	if name, ok := strings.CutPrefix(field, notePrefix); ok {
		return "the " + DescribeNote(name)
	}
	if p, id, ok := SplitPartField(field); ok {
		nouns := map[Part]string{
			NamePart: "name", WasPart: "former names", TypePart: "type", CounterPart: "counter mark", PositionPart: "position",
			DroppedPart: "existence",
		}
		return fmt.Sprintf("the %s of column %q", nouns[p], id)
	}
	switch field {
	case schemaKeyField:
		return "the key"
	case NameField:
		return "the table's name"
	case DroppedField:
		return "the table's existence"
	}
	return fmt.Sprintf("field %q", field)
}
