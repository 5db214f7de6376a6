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

// columnPrefix begins the names of the schema fields that describe a column. Their value is [type, position,
// further attributes].
const columnPrefix = "col."

// schemaColumn is the description of a column in a schema.
type schemaColumn struct {
	typeName string
	position int
	name     string
	dropped  bool
	counter  bool
}

// ColumnNames returns the old and the new name of the column that a field of a schema describes, or nil for
// any other field.
func ColumnNames(f query.FieldDifference) (names []string) {
	if id, isType := strings.CutPrefix(f.Name, table.NoteField("type.")); isType {
		return []string{id}
	}
	first, isColumn := strings.CutPrefix(f.Name, columnPrefix)
	for _, enc := range [...][]byte{f.Old, f.New} {
		if c := parseColumn(first, enc); isColumn && c != nil {
			names = append(names, c.name)
		}
	}
	return names
}

// DescribeSchemaField puts the change of a column, or of another field of a schema, into words.
func DescribeSchemaField(f query.FieldDifference) string {
	first, isColumn := strings.CutPrefix(f.Name, columnPrefix)
	was, now := parseColumn(first, f.Old), parseColumn(first, f.New)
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
	case !isColumn || was == nil && now == nil:
		if len(f.Old) == 0 {
			return f.Name + ": " + formatList(f.New)
		}
		return fmt.Sprintf("%s: %s, was %s", f.Name, cmp.Or(formatList(f.New), "nothing"), formatList(f.Old))
	case now == nil || now.dropped && !(was != nil && was.dropped):
		return "dropped " + first
	case was == nil || was.dropped && !now.dropped:
		if now.counter {
			now.typeName += ", counter"
		}
		return "new column " + now.name + ", " + now.typeName
	}
	var changes []string
	if was.name != now.name {
		changes = append(changes, "renamed to "+now.name)
	}
	if was.typeName != now.typeName {
		changes = append(changes, now.typeName+" instead of "+was.typeName)
	}
	if now.counter && !was.counter {
		changes = append(changes, "now a counter")
	} else if was.counter && !now.counter {
		changes = append(changes, "no longer a counter")
	}
	if was.position != now.position {
		changes = append(changes, fmt.Sprintf("column %d instead of %d", now.position+1, was.position+1))
	}
	if len(changes) == 0 {
		changes = append(changes, "type now declared instead of inferred")
	}
	return was.name + ": " + strings.Join(changes, ", ")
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

// parseColumn decodes enc, the schema field that describes a column. The parameter first is the column's
// original name. It returns nil if enc is missing or malformed.
func parseColumn(first string, enc []byte) *schemaColumn {
	var parts []json.RawMessage
	if enc == nil || json.Unmarshal([]byte(plainText(enc)), &parts) != nil || len(parts) < 2 {
		return nil
	}
	c := &schemaColumn{name: first}
	var more struct {
		Name    string `json:"name"`
		Dropped bool   `json:"dropped"`
		Counter bool   `json:"counter"`
	}
	if json.Unmarshal(parts[0], &c.typeName) != nil || json.Unmarshal(parts[1], &c.position) != nil {
		return nil
	}
	if len(parts) > 2 && json.Unmarshal(parts[2], &more) == nil {
		c.name, c.dropped, c.counter = cmp.Or(more.Name, first), more.Dropped, more.Counter
	}
	return c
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
