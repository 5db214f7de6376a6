package pgschema

import (
	"strings"

	"aergo/sql/lexer"
	"aergo/sql/pgtype"
)

// The labels of an enum type are one row of ObjectTable. A column stores them as texts, and its TypeNote has
// only the name of the type, so adding a label changes no table.

// Enums returns the enum types, sorted by name.
func (d *Database) Enums() ([]*pgtype.Enum, error) {
	if d.enums != nil {
		return d.enums, nil
	}
	objects, err := d.Objects(EnumObject)
	if err != nil {
		return nil, err
	}
	d.enums = []*pgtype.Enum{}
	for _, o := range objects {
		var labels []string
		if decode(o.Definition, &labels) {
			d.enums = append(d.enums, pgtype.NewEnum(o.Name, labels))
		}
	}
	return d.enums, nil
}

// Enum returns the definition of an enum type, or nil if there is none.
func (d *Database) Enum(t pgtype.Type) (*pgtype.Enum, error) {
	all, err := d.Enums()
	for _, e := range all {
		if e.Type == t {
			return e, nil
		}
	}
	return nil, err
}

// LinkEnums sets the Enum of each column of an enum type, using find. If the type is missing, as after a
// merge with a branch that dropped it, the column becomes a text column.
func (t *Table) LinkEnums(find func(pgtype.Type) (*pgtype.Enum, error)) (err error) {
	for i := range t.Columns {
		c := &t.Columns[i]
		if !c.Type.Scalar().IsEnum() {
			continue
		}
		if c.Enum, err = find(c.Type.Scalar()); err != nil {
			return err
		}
		if c.Enum != nil {
			continue
		}

		c.Default = ReplaceTypes(c.Default, func(name string) string {
			if pgtype.EnumType(name) == c.Type.Scalar() {
				return "text"
			}
			return ""
		})
		if c.Type.IsEnum() {
			c.Type = pgtype.Text
		} else {
			c.Type = pgtype.TextArray
		}
	}
	return nil
}

// The TypeNote of an enum column is one of these prefixes, followed by the stored name of the type.
const (
	enumPrefix      = "enum "
	enumArrayPrefix = "enum[] "
)

// TypeNoteText returns the text by which the schema's TypeNote records the column's declared Postgres type,
// or "" if no type was declared.
func (c *Column) TypeNoteText() string {
	switch {
	case !c.IsDeclared:
		return ""
	case c.Type.IsEnum():
		return enumPrefix + c.Enum.Name
	case c.Enum != nil:
		return enumArrayPrefix + c.Enum.Name
	case c.Type == pgtype.BPChar && c.Mod < 0:
		return "bpchar" // plain "character" would mean character(1)
	}
	return c.Type.Format(c.Mod)
}

// readTypeNote gives a column its declared type, unless that does not fit the storage type.
func (c *Column) readTypeNote(text string) {
	declared := Column{Mod: pgtype.NoMod}
	if name, ok := strings.CutPrefix(text, enumPrefix); ok {
		declared.Enum, declared.Type = pgtype.NewEnum(name, nil), pgtype.EnumType(name)
	} else if name, ok := strings.CutPrefix(text, enumArrayPrefix); ok {
		declared.Enum, declared.Type = pgtype.NewEnum(name, nil), pgtype.EnumType(name).Array()
	} else if text != "" {
		declared.Type, declared.Mod, _ = pgtype.ParseType(text) // 0 for a type that this release does not know
	}
	if declared.Type != 0 && declared.Type.Storage() == c.Storage {
		c.Type, c.Mod, c.Enum, c.IsDeclared = declared.Type, declared.Mod, declared.Enum, true
	}
}

// TypeName returns the name of a column's type, without its modifier, for use in a cast.
func (c *Column) TypeName() string {
	switch {
	case c.Type.IsEnum():
		return QuoteStored(c.Enum.Name)
	case c.Enum != nil:
		return QuoteStored(c.Enum.Name) + "[]"
	case c.Type.Scalar() == pgtype.BPChar: // plain "character" would mean character(1)
		return strings.Replace(c.Type.String(), "character", "bpchar", 1)
	}
	return c.Type.String()
}

// ReplaceTypes renames the types in the casts of an expression or a query. replace receives the stored name
// that an enum type would have, and returns the new name, or "" to keep the old one.
func ReplaceTypes(text string, replace func(name string) string) string {
	if !strings.Contains(text, "::") && !strings.Contains(strings.ToLower(text), "cast") {
		return text
	}
	c, _ := lexer.Postgres.Cursor(text)
	var out strings.Builder
	copied := 0
	isCast := []bool{false} // for each open parenthesis, whether it belongs to a CAST
	for ; c.Pos < len(c.Tokens)-1; c.Pos++ {
		token, before, top := c.Next(), c.Peek(-1).Word, len(isCast)-1
		switch {
		case token.Word == "(":
			isCast = append(isCast, before == "cast")
		case token.Word == ")":
			isCast = isCast[:max(top, 1)]
		case before == "::", before == "as" && isCast[top]:
			name := nameOf(token)
			if c.Peek(1).Word == "." {
				c.Pos += 2
				name = StoredName(name, nameOf(c.Peek(0)))
			} else if _, _, err := pgtype.ParseType(name); err == nil { // built-in types shadow user types
				continue
			}
			if other := replace(name); other != "" {
				out.WriteString(text[copied:token.At] + other)
				copied = c.Peek(0).After()
			}
		}
	}
	return out.String() + text[copied:]
}
