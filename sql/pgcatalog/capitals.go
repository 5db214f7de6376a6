package pgcatalog

import (
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// Names in a table that was not defined over the Postgres port are case-insensitive, so a check may say Price
// > 0 for the column "Price". Postgres would read that as "price". The catalog therefore spells such names as
// they are stored.

// spellings maps lower-case names to their stored spellings. It has "" for a name that must be left as
// written, because it has several spellings or is case-sensitive.
type spellings map[string]string

func (s spellings) add(name string, ignoresCase bool) {
	lower := strings.ToLower(name)
	known, isKnown := s[lower]
	if !ignoresCase || isKnown && known != name {
		name = ""
	}
	s[lower] = name
}

// spellingsOf returns the names of a table's columns, with their exact capitalization. For a view it returns
// the names of all tables and columns on which the view is based.
func (d *Database) spellingsOf(first *relation) spellings {
	s, pending := spellings{}, []*relation{first}
	for i := 0; i < len(pending); i++ {
		r := pending[i]
		if r.kind == tableKind {
			for _, c := range r.definition.Columns {
				s.add(c.Name, !c.IsDeclared)
			}
		}
		for _, name := range (pgschema.View{Query: r.query}).Tables() {
			other := d.findIgnoringCase(name)
			if other != nil && !slices.Contains(pending, other) {
				s.add(other.name, d.byStoredName[name] == nil)
				pending = append(pending, other)
			}
		}
	}
	return s
}

// findIgnoringCase returns the relation with the given stored name, or nil. It prefers an exact match to a
// case-insensitive one.
func (d *Database) findIgnoringCase(name string) *relation {
	if r := d.byStoredName[name]; r != nil {
		return r
	}
	return lists.First(d.tables, func(r *relation) bool { return strings.EqualFold(r.stored, name) })
}

// respell rewrites the names in a relation's check or query so that Postgres would resolve them correctly.
func (d *Database) respell(r *relation, text string) string {
	names := d.spellingsOf(r)
	c, _ := lexer.Postgres.Cursor(text)
	var out strings.Builder
	copied := 0
	for ; c.Pos < len(c.Tokens)-1; c.Pos++ {
		token, name := c.Next(), c.Next().Word
		if token.Kind == lexer.Name {
			name = token.Unquoted()
		} else if token.Kind != lexer.Word || isKeyword(c) {
			continue
		}
		if stored := names[strings.ToLower(name)]; stored != "" && stored != name {
			out.WriteString(text[copied:token.At] + pgparse.Identifier(stored))
			copied = token.After()
		}
	}
	return d.qualifyTypes(out.String() + text[copied:])
}

// isKeyword reports whether the next word cannot be a table or column name, because it is a reserved word, a
// function, a type or the field of EXTRACT.
func isKeyword(c lexer.Cursor) bool {
	word, before, after := c.Next().Word, c.Peek(-1).Word, c.Peek(1)
	switch {
	case slices.Contains(pgparse.Reserved(), word), after.Word == "(", after.Kind == lexer.String, before == "::":
		return true
	case before == "as" && after.Word == ")":
		_, _, err := pgtype.ParseType(word)
		return err == nil
	}
	return before == "(" && c.Peek(-2).Word == "extract"
}
