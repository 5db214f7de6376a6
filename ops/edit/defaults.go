package edit

import (
	"slices"

	"aergo/contract/lang"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/value"
)

// fillDefaults gives the existing rows the defaults of the columns that the change adds. It declares these
// columns first, in a separate transaction, because the other new rules, such as that a value is required,
// hold only once the rows are filled. Rows that other branches have added get the defaults in the merge.
func (ch *schemaChanger) fillDefaults() error {
	var defaults []value.Field
	declared := ch.before.Copy()
	for _, f := range ch.next.Rules {
		d, isDefault := table.DefaultValue(table.RuleField(f.Name), f.Enc)
		c, _ := ch.next.For(ch.next.NameOf(d.Name))
		if isDefault && c.Field() == d.Name && ch.addsWithDefault(c) { // a dropped column may have had the name
			defaults = append(defaults, d)
			declared = declared.With(c)
			declared.Rules = append(declared.Rules, f)
		}
	}
	if len(defaults) == 0 {
		return nil
	}

	isDeclared := false
	return ch.eachRow(func(tuple, row []byte) error {
		key, err := rowkey.Decode(tuple)
		if err != nil {
			return err
		}
		missing := slices.DeleteFunc(slices.Clone(defaults), func(d value.Field) bool {
			_, has := table.Lookup(row, d.Name)
			return has
		})
		if len(missing) == 0 {
			return ch.ctx.Err()
		}

		if !isDeclared {
			if err := ch.writeDifference(ch.before, declared); err != nil {
				return err
			}
			ch.before, isDeclared = declared, true
		}
		return ch.write([]table.Spec{{Code: table.Put, Table: ch.req.Table, Key: key, Fields: missing}})
	})
}

// addsWithDefault reports whether the change adds the column c, and gives it a default for the existing rows.
func (ch *schemaChanger) addsWithDefault(c table.Column) bool {
	isSame := func(o table.Column) bool { return o.Field() == c.Field() }
	isDefault := func(r Rule) bool { return r.Kind == string(lang.RuleDefault) && slices.Contains(r.Columns, c.Name) }
	return ch.before != nil && len(ch.req.Key) == 0 &&
		!slices.ContainsFunc(ch.before.Columns, isSame) && slices.ContainsFunc(ch.req.Rules, isDefault)
}

// noteFills keeps the fill of each column whose default changes; see package migration.
func (ch *schemaChanger) noteFills() error {
	if ch.before == nil {
		return nil
	}
	was, is := listDefaults(ch.before), listDefaults(ch.next)
	for _, c := range ch.before.Columns {
		name, text := migration.FillNote(c.Field(), was[c.Field()])
		if !value.Same(was[c.Field()], is[c.Field()]) && ch.next.Note(name) == "" && table.IsValidNote(name, text) {
			ch.next.SetNote(name, text)
		}
	}
	return nil
}

func listDefaults(s *table.Schema) map[string][]byte {
	byField := map[string][]byte{}
	for _, f := range s.Rules {
		if d, ok := table.DefaultValue(table.RuleField(f.Name), f.Enc); ok {
			byField[d.Name] = d.Enc
		}
	}
	return byField
}
