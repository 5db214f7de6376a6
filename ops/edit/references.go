package edit

import (
	"slices"

	"aergo/contract/lang"
	"aergo/table"
	"aergo/table/value"
)

// matchReferencedKeys converts integer columns to text before a new rule makes them refer to a text key. A
// rule looks up the key with the type of the referring column, so customer 1 would miss the row "1" in a
// table whose keys are 1, 2 and A3. The conversion is a separate change, because rows must satisfy a rule
// from the moment it is written.
func (ch *schemaChanger) matchReferencedKeys() error {
	columns := ch.integersReferringToText()
	if len(columns) == 0 || len(ch.req.Key) > 0 || ch.req.MergeKeys {
		return nil
	}
	first := *ch
	first.req = newSchemaStep(SchemaChange{Table: ch.req.Table, Columns: columns})
	first.next = ch.before.Copy()
	if err := first.run(); err != nil {
		return err
	}
	ch.schemas.Invalidate(ch.req.Table)
	ch.before, ch.next = first.next, first.next.Copy()
	for _, c := range columns {
		ch.out.Read = append(ch.out.Read, c.Name+" now has type text, to match the key that it refers to")
	}
	return nil
}

// integersReferringToText finds the integer columns that would refer to a text key under the requested
// reference rules. It returns these columns with their type changed to text. It skips invalid rules, which
// addRule reports.
func (ch *schemaChanger) integersReferringToText() (columns []table.Column) {
	for _, r := range ch.req.Rules {
		if r.Kind != string(lang.RuleReferences) || ch.before == nil {
			continue
		}
		id, err := ch.schemas.TableID(r.Table)
		if err != nil {
			continue
		}
		other, err := ch.schemas.Of(id)
		if err != nil || other == nil || len(other.Key) != len(r.Columns) {
			continue
		}

		for i, name := range r.Columns {
			from, _ := ch.before.Column(name)
			to, _ := other.Column(other.Key[i])
			isNamed := slices.ContainsFunc(slices.Concat(ch.req.Columns, columns), func(c table.Column) bool { return c.Name == name })
			if from.Type == value.TypeInteger && to.Type == value.TypeText && !isNamed && !from.Counter {
				columns = append(columns, table.Column{Name: name, Type: value.TypeText})
			}
		}
	}
	return columns
}
