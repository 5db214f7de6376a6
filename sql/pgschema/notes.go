package pgschema

import (
	"encoding/json"
	"slices"
	"strings"

	"aergo/internal/plainjson"
	"aergo/repo/state/key"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/value"
)

// The topics of schema notes. A note about a column is named after the column's ID, and expressions refer to
// columns by ID, so a rename changes no note.
//
// A note is ignored while its subject is missing. The notes of a dropped column apply again if the column is
// restored, and a declared type is ignored if another command gives the column an incompatible storage type.
// So merges and reverts need not know about notes.
const (
	// Notes about the table:
	CommentNote    = "comment"    // also used for a column
	KeyNote        = "key"        // the name of the primary key
	OrderNote      = "order"      // present if the key columns keep their places, instead of coming first
	SoftKeyNote    = "softkey"    // the IDs of the key's columns, if it is no constraint; see Table.HasSoftKey
	ReferencedNote = "referenced" // present if a foreign key without a rule may refer to the table

	// The names of the schema notes that describe a column.
	TypeNote      = table.TypeNote // see Column.TypeNoteText
	DefaultNote   = "default"      // an expression; a constant is a rule instead
	LiteralNote   = "literal"      // see LiteralNoteText
	GeneratedNote = "generated"    // an expression
	IdentityNote  = "identity"     // an Identity
	SequenceNote  = "sequence"     // a Sequence, in JSON

	// Notes about a named constraint or index:
	ConstraintNote = "constraint" // a ConstraintRecord, in JSON
	IndexNote      = "index"      // an IndexRecord, in JSON
	RemarkNote     = "remark"     // the comment of a constraint or an index
)

// NoteName returns the name of a note about subject, which is a column's ID or the name of a constraint or an
// index.
func NoteName(topic, subject string) string { return topic + "." + subject }

// Encode returns a record as JSON text, for storing in a note.
func Encode(record any) string {
	text, _ := plainjson.Marshal(record) // cannot fail: records hold only plain JSON values
	return string(text)
}

func decode(text string, record any) bool {
	return text != "" && json.Unmarshal([]byte(text), record) == nil
}

func (t *Table) readColumnNotes(c *Column) {
	note := func(topic string) string { return t.Schema.Note(NoteName(topic, c.ID)) }
	c.readTypeNote(note(TypeNote))
	c.Comment = note(CommentNote)
	c.Default = note(DefaultNote)
	if text, _, ok := t.showExpression(note(GeneratedNote)); ok {
		c.Generated = text
	}

	var owned Sequence
	if !decode(note(SequenceNote), &owned) || !owned.IsValid() {
		return
	}
	c.Sequence = &owned
	identity := Identity(note(IdentityNote))
	if identity == IdentityAlways || identity == IdentityByDefault {
		c.Identity, c.Default = identity, NextValueCall(owned.Name)
	}
}

// LiteralNoteText returns the text of a [LiteralNote], which records how a column's numeric default was
// written. enc is the encoded number in the column's default rule. Postgres shows such a default as it was
// written, for example '0'::numeric where the rule has 0.00, and frameworks compare that text with their
// models. The note begins with the number in enc, and is ignored if the rule's number changes.
func LiteralNoteText(enc []byte, literal string) string {
	return string(value.AppendPlain(nil, enc)) + " " + literal
}

// showRuleDefault returns the default that a rule gives to a column.
func (t *Table) showRuleDefault(c *Column, enc []byte) string {
	literal, ok := strings.CutPrefix(t.Schema.Note(NoteName(LiteralNote, c.ID)), LiteralNoteText(enc, ""))
	if ok && c.IsDeclared {
		return literal
	}
	return c.DefaultText(enc)
}

// DefaultText returns a stored constant as Postgres shows it in the default of the column.
func (c *Column) DefaultText(enc []byte) string {
	t := c.Type
	v, ok := pgtype.Decode(t, enc)
	if ok && v == nil {
		return ""
	}
	text := string(value.AppendPlain(nil, enc))
	if t == pgtype.Bool && ok {
		return text
	}
	if ok {
		text = pgtype.Show(&pgtype.Env{}, t, v)
	}

	if t.Info().Category == "N" && strings.Trim(text, "0123456789.") == "" {
		return text
	}
	return lexer.Literal(text) + "::" + c.TypeName()
}

// StoreExpression converts an expression over the table's columns to the form stored in notes, with column
// IDs in place of names. It also returns the columns that the expression refers to.
func (t *Table) StoreExpression(text string) (stored string, columns []int) {
	stored = replaceNames(text, func(token lexer.Token) (string, bool) {
		name := nameOf(token)
		at := t.Column(name)
		if at < 0 || token.Kind == lexer.Word && pgparse.Identifier(name) != name {
			return "", false
		}
		if !slices.Contains(columns, at) {
			columns = append(columns, at)
		}
		return "`" + strings.ReplaceAll(t.Columns[at].ID, "`", "``") + "`", true
	})
	return stored, columns
}

// showExpression reverses StoreExpression, using the current names of the columns. It reports whether all the
// columns still exist.
func (t *Table) showExpression(stored string) (text string, columns []int, ok bool) {
	var out strings.Builder
	from := 0
	for token := range lexer.Postgres.Tokens(stored) {
		if token.Kind != lexer.Name || token.Text[0] != '`' {
			continue
		}
		found, ok := t.ColumnsByID([]string{token.Unquoted()})
		if !ok {
			return "", nil, false
		}
		if !slices.Contains(columns, found[0]) {
			columns = append(columns, found[0])
		}
		out.WriteString(stored[from:token.At] + pgparse.Identifier(t.Columns[found[0]].Name))
		from = token.After()
	}
	return out.String() + stored[from:], columns, true
}

// replaceNames calls replace for each token of an expression that could be a column name, and substitutes the
// result. It skips names that begin a call or a typed literal, the types of casts, and the field of EXTRACT.
func replaceNames(text string, replace func(lexer.Token) (string, bool)) string {
	c, _ := lexer.Postgres.Cursor(text) // cannot fail: the text has already been parsed
	var out strings.Builder
	from := 0
	for ; c.Next().Kind != lexer.End; c.Pos++ {
		token, before, after := c.Next(), c.Peek(-1).Word, c.Peek(1)
		switch {
		case token.Kind != lexer.Word && token.Kind != lexer.Name:
		case after.Word == "(" || after.Word == "." || after.Kind == lexer.String:
		case before == "::" || before == "as" || before == "collate" || before == "(" && c.Peek(-2).Word == "extract":
		case token.Word == "time" && after.Word == "zone", token.Word == "zone" && before == "time":
		default:
			if name, ok := replace(token); ok {
				out.WriteString(text[from:token.At] + name)
				from = token.After()
			}
		}
	}
	return out.String() + text[from:]
}

// RecordColumn describes a column for a migration.Conversion.
func (t *Table) RecordColumn(c Column) migration.Column {
	part := slices.Index(t.Key, t.Column(c.Name)) + 1
	return migration.Column{Name: c.Name, ID: c.ID, Storage: c.Storage, Type: c.TypeNoteText(), KeyPart: part}
}

// OfRecords returns a table that has just the recorded columns.
func OfRecords(columns []migration.Column) *Table {
	t := &Table{}
	for at, r := range columns {
		c := Column{Name: r.Name, ID: r.ID, Storage: r.Storage, Type: pgtype.Of(r.Storage), Mod: pgtype.NoMod}
		c.readTypeNote(r.Type)
		t.Columns = append(t.Columns, c)
		if r.KeyPart > 0 && r.KeyPart <= key.MaxBytes {
			t.Key = append(t.Key, slices.Repeat([]int{-1}, max(r.KeyPart-len(t.Key), 0))...)
			t.Key[r.KeyPart-1] = at
		}
	}
	return t
}
