package shape

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"aergo/repo"
	"aergo/sql/pgschema"
	"aergo/table"
)

// Constraint is a constraint or an index, as SQL has defined it.
type Constraint struct {
	Name    string `json:"name"`
	Says    string `json:"says"`
	Comment string `json:"comment,omitempty"`
}

// Definition is like OfSchema, and adds what SQL has declared about the table. That may name the columns of
// other tables, which it reads at the revision at.
func Definition(ctx context.Context, r repo.Reader, name, at string, s *table.Schema) (Schema, error) {
	out, t := OfSchema(name, s), pgschema.Of(name, s)
	if t == nil {
		return out, nil
	}
	out.Comment = t.Comment
	for i := range out.Columns {
		if found := t.Column(out.Columns[i].Name); found >= 0 {
			out.Columns[i].declare(&t.Columns[found], s)
		}
	}

	for _, c := range t.Constraints {
		if c.Kind == pgschema.ForeignKey && c.Rule != "" {
			c.Options = t.RecordedOptions(c) // the rule has the other table's present name, and the record its ID
		}
		isShown := c.Kind == pgschema.PrimaryKey || c.Rule != "" && c.Actions() == ""
		if isShown && c.Comment == "" {
			continue
		}
		says, err := describeConstraint(ctx, r, at, t, c)
		if err != nil {
			return out, err
		}
		out.Constraints = append(out.Constraints, Constraint{c.Name, says, c.Comment})
	}
	for _, x := range t.Indexes {
		if !x.IsStored || x.IsUnique || x.Where != "" || x.Comment != "" {
			out.Constraints = append(out.Constraints, Constraint{x.Name, describeIndex(x), x.Comment})
		}
	}
	return out, nil
}

func (out *Column) declare(c *pgschema.Column, s *table.Schema) {
	out.Generated, out.Comment = c.Generated, c.Comment
	out.Declared = c.TypeNoteText()
	if c.Enum != nil {
		out.Declared = c.TypeName()
	}
	if c.Identity != pgschema.NoIdentity || s.Note(pgschema.NoteName(pgschema.DefaultNote, c.ID)) != "" { // a constant is a rule
		out.Default = c.Default
	}
}

func describeConstraint(ctx context.Context, r repo.Reader, at string, t *pgschema.Table, c *pgschema.Constraint) (string, error) {
	columns := "(" + strings.Join(t.Names(c.Columns), ", ") + ")"
	switch c.Kind {
	case pgschema.Check:
		return "CHECK (" + c.Check + ")", nil
	case pgschema.PrimaryKey:
		return "PRIMARY KEY " + columns, nil
	case pgschema.Unique:
		return "UNIQUE " + columns, nil
	}

	other, err := r.Schema(ctx, c.Table, at)
	if err != nil && !errors.Is(err, repo.ErrOtherTable) {
		return "", err
	}
	other = cmp.Or(other, &table.Schema{}) // this clone lacks the table
	says := "FOREIGN KEY " + columns + " REFERENCES " + cmp.Or(other.Name, c.Table)
	if c.Key != nil {
		says += " (" + strings.Join(columnNames(other, c.Key), ", ") + ")"
	}
	return says + c.Actions(), nil
}

func describeIndex(x *pgschema.Index) string {
	says := "INDEX (" + x.ElementList() + ")"
	if x.IsUnique {
		says = "UNIQUE " + says
	}
	if x.Where != "" {
		says += " WHERE " + x.Where
	}
	return says
}
