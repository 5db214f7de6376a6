package edit

import (
	"slices"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/contract/rule"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Blocks check rules on the stored values, where an empty text is a value like any other. So before a column
// of a file's table gets a rule, null replaces the empty texts that earlier releases have stored for its
// cells. The same goes for a column that Postgres' dialect declares, which no longer hides them.

// findCellsToClear returns the stored fields whose empty texts the change replaces.
func (ch *schemaChanger) findCellsToClear() ([]string, error) {
	if len(ch.req.Rules)+len(ch.req.Notes) == 0 {
		return nil, nil
	}
	shown, err := ch.schemas.Shown(ch.req.Table)
	if err != nil {
		return nil, err
	}
	if !shown.HasCells() {
		return nil, nil
	}

	var fields []string
	for _, c := range shown.Columns {
		if ch.req.Notes[table.TypeNote+"."+c.Field()] != "" {
			fields = append(fields, c.Field())
		}
	}
	for _, want := range ch.req.Rules {
		fields = append(fields, ch.listCheckedFields(want)...)
	}
	return slices.DeleteFunc(fields, func(field string) bool { return !shown.IsCell(field) }), nil
}

// listCheckedFields returns the stored fields whose values a requested rule checks. It returns none for an
// invalid rule, which addRule refuses.
func (ch *schemaChanger) listCheckedFields(want Rule) []string {
	t := relation.Of(ch.req.Table, ch.next)
	if t == nil || want.Kind == string(lang.RuleDefault) || want.Kind == string(rule.Closed) {
		return nil
	}
	r, err := rule.New(t, lang.Rule{
		Kind: lang.RuleKind(want.Kind), Name: want.Name, Columns: want.Columns, Check: want.Check, Table: want.Table,
	})
	if err != nil {
		return nil
	}
	return r.Columns
}

// clearEmptyTexts sets ch.cleared, and writes null over the empty texts of these fields.
func (ch *schemaChanger) clearEmptyTexts() (err error) {
	if ch.cleared, err = ch.findCellsToClear(); err != nil {
		return err
	}
	if len(ch.cleared) == 0 {
		return nil
	}
	var all [][]table.Spec
	err = ch.eachRow(func(tuple, row []byte) (err error) {
		spec := table.Spec{Code: table.Put, Table: ch.req.Table}
		for name, enc := range table.Fields(row) {
			if value.IsEmptyText(enc) && slices.Contains(ch.cleared, string(name)) {
				spec.Fields = append(spec.Fields, value.Field{Name: string(name), Enc: value.AppendNull(nil)})
			}
		}
		if spec.Fields != nil {
			spec.Key, err = rowkey.Decode(tuple)
			all = append(all, []table.Spec{spec})
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := ch.checkResolvesNoConflicts(all, false); err != nil {
		return err
	}

	return ch.writeRows(all...)
}
