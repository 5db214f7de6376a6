package display

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"aergo/contract/rule"
	"aergo/ops/query"
	"aergo/table"
	"aergo/table/equal"
	"aergo/table/migration"
	"aergo/table/value"
)

// ColumnNames returns the old and the new name of the column that a field of a schema describes, or nil for
// any other field.
func ColumnNames(f query.FieldDifference) (names []string) {
	if id, isType := strings.CutPrefix(f.Name, table.NoteField("type.")); isType {
		return []string{id}
	}
	for _, enc := range [...][]byte{f.Old, f.New} {
		if c, ok := table.ParseColumn(f.Name, enc); ok {
			names = append(names, c.Name)
		}
	}
	return names
}

// DescribeSchemaField puts the change of a column, or of another field of a schema, into words.
func DescribeSchemaField(f query.FieldDifference) string {
	was, wasColumn := table.ParseColumn(f.Name, f.Old)
	now, isColumn := table.ParseColumn(f.Name, f.New)
	if text := cmp.Or(describeMigrationNote(f), describeRule(f)); text != "" {
		return text
	}
	ruled, isRuled := strings.CutPrefix(f.Name, table.NoteField(table.ConflictRuleNote("")))
	amount, isAmount := strings.CutPrefix(f.Name, table.NoteField(equal.ColumnNotePrefix))
	switch {
	case f.Name == table.NoteField(equal.Note("")):
		return "equal new rows: " + cmp.Or(plainText(f.New), "ask")
	case isAmount:
		return amount + ": equal changes: " + cmp.Or(plainText(f.New), "ask")
	case isRuled && len(f.New) > 0:
		return ruled + ": on conflict " + plainText(f.New)
	case isRuled:
		return ruled + ": conflicts are listed again"
	case f.Name == table.NameField && len(f.New) > 0:
		return "renamed to " + plainText(f.New)
	case !wasColumn && !isColumn:
		if len(f.Old) == 0 {
			return f.Name + ": " + formatList(f.New)
		}
		return fmt.Sprintf("%s: %s, was %s", f.Name, cmp.Or(formatList(f.New), "nothing"), formatList(f.Old))
	case !isColumn || now.Dropped && !was.Dropped:
		return "dropped " + cmp.Or(was.Field(), now.Field())
	case !wasColumn || was.Dropped && !now.Dropped:
		text := "new column " + now.Name + ", " + now.Type.String()
		if now.Counter {
			text += ", counter"
		}
		return text
	}
	var changes []string
	if was.Name != now.Name {
		changes = append(changes, "renamed to "+now.Name)
	}
	if was.Type != now.Type {
		changes = append(changes, now.Type.String()+" instead of "+was.Type.String())
	}
	if now.Counter && !was.Counter {
		changes = append(changes, "now a counter")
	} else if was.Counter && !now.Counter {
		changes = append(changes, "no longer a counter")
	}
	if was.Position != now.Position {
		changes = append(changes, fmt.Sprintf("column %d instead of %d", now.Position+1, was.Position+1))
	}
	if len(changes) == 0 {
		changes = append(changes, "type now declared instead of inferred")
	}
	return was.Name + ": " + strings.Join(changes, ", ")
}

// describeRule puts a new or dropped rule into words. It returns "" for any other change.
func describeRule(f query.FieldDifference) string {
	id, isRule := table.RuleID(f.Name)
	if !isRule || len(f.Old) > 0 && len(f.New) > 0 {
		return ""
	}
	verb, enc := "new rule: ", f.New
	if len(enc) == 0 {
		verb, enc = "dropped rule: ", f.Old
	}
	r, err := rule.Parse(value.Field{Name: id, Enc: enc})
	if err != nil {
		return ""
	}
	return verb + r.Describe(new(table.Schema))
}

// formatList formats an encoded list of names with commas between them. Any other value is returned as plain
// text.
func formatList(enc []byte) string {
	var names []string
	text := plainText(enc)
	if json.Unmarshal([]byte(text), &names) != nil {
		return text
	}
	return strings.Join(names, ", ")
}

func plainText(enc []byte) string { return string(value.AppendPlain(nil, enc)) }

// describeMigrationNote puts the change of a note that SQL keeps about a column into words. It returns ""
// for any other field.
func describeMigrationNote(f query.FieldDifference) string {
	id, isType := strings.CutPrefix(f.Name, table.NoteField("type."))
	switch {
	case isType && len(f.New) == 0:
		return id + ": no longer declared as " + plainText(f.Old)
	case isType && len(f.Old) == 0:
		return id + ": declared as " + plainText(f.New)
	case isType:
		return id + ": declared as " + plainText(f.New) + " instead of " + plainText(f.Old)
	case len(f.New) > 0:
		return migration.Describe(f.Name, f.New)
	}
	if text := migration.Describe(f.Name, f.Old); text != "" {
		return text + " (taken back)"
	}
	return ""
}
