package ods

import (
	"slices"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

const targetRange = "target-range-address"

// conditionOf returns a rule's formula with only the columns of its references, since their rows depend on
// the rule's first cell.
func conditionOf(e *xmledit.Node) string {
	return formula.RewriteODF(e.Get("condition")+e.Get("value"), func(r formula.Ref) string { return formula.ColumnName(r.Left.N) })
}

// conditionalFormats returns the conditional formats by their first cells. Of several that begin in one cell
// it returns the first.
func (d *digester) conditionalFormats() map[workbook.Address]*xmledit.Node {
	all := map[workbook.Address]*xmledit.Node{}
	for e := range d.root.All("conditional-format") {
		areas := parseAddresses(e.Get(targetRange))
		if len(areas) == 0 {
			continue
		}
		first := areas[0]
		at := workbook.Address{Sheet: first.Sheet, Column: max(first.Left.N, 1), Row: max(first.Top.N, 1), Aspect: workbook.ConditionalFormats}
		if all[at] == nil && !slices.ContainsFunc(areas, func(r formula.Ref) bool { return r.Sheet != first.Sheet }) {
			all[at] = e
		}
	}
	return all
}

// Rules implements workbook.RuleLister.
func (b *document) Rules() (workbook.Form, error) {
	d, err := b.newDigester(nil)
	if err != nil {
		return workbook.Form{}, err
	}
	all := workbook.Objects{}
	for at, e := range d.conditionalFormats() {
		areas, _ := fromAddresses(e.Get(targetRange))
		o := workbook.Object{Words: "conditional format", Formulas: []string{areas}}
		for _, part := range e.Elements() {
			o.Kind += part.Name + part.Get("apply-style-name") + conditionOf(part)
		}
		all.Add(at, o)
	}
	d.AddObjects(all)
	return d.Form(""), nil
}

// setRuleRanges gives the conditional format at a the ranges in text. Its formulas name their own base cell,
// so they stay.
func (d *digester) setRuleRanges(a workbook.Address, text string) bool {
	e, o := d.conditionalFormats()[a], workbook.ParseObject(text)
	if e == nil || len(o.Formulas) != 1 {
		return false
	}
	e.Set(targetRange, toAddresses(o.Formulas[0]))
	return true
}
