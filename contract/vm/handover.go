package vm

import (
	"fmt"
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/repo/editions"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// handoverField returns the name of the schema field that records which rows have moved to other ledgers.
func handoverField() string { return table.RuleField(string(rule.HandedOver)) }

// handoverTable returns the table whose rows a call may hand over, or "".
func (c *Contract) handoverTable(f *lang.Function, args []lang.Value) string {
	if c.builtin == nil || !c.builtin.HandsOver(f) || len(args) == 0 {
		return ""
	}
	return args[0].Text()
}

// HandOver implements builtin.Host.
func (w *callState) HandOver(of *lang.Table, ledger, condition string, visit func(row lang.Row, leaves bool) error) error {
	t := w.tables[of]
	var before []rule.Handover
	if t.set != nil {
		before = t.set.Handovers
	}
	if t.Name == ContractTable || t.set != nil && w.rt.IsBuiltin(t.set.By) {
		return lang.Refuse("table %s %s, and stays where it is", t.Name, BuiltIn)
	}
	to, err := rule.NewHandover(t.Table, ledger, condition)
	if err != nil {
		return lang.Refuse("that is no condition on the rows of %s", t.Name)
	}

	err = w.scan(t, key.TablePrefix(t.Name), func(row *relation.Row) (bool, error) {
		leaves, err := to.Matches(row)
		if err != nil {
			return false, err
		}
		if leaves {
			k := key.RowFromEncoded(t.Name, row.Tuple)
			w.changes.set(&stagedRow{key: k, tuple: row.Tuple, before: row.Data, now: row.Data, existed: true, exists: true}, nil)
		}
		return true, visit(row, leaves)
	})
	if err != nil {
		return err
	}
	return w.setRule(t.Name, rule.HandoverRule(append(slices.Clone(before), to)))
}

// setRule adds r to the schema of the named table, replacing any rule with the same ID.
func (w *callState) setRule(name string, r *rule.Rule) error {
	k, err := key.Schema(name)
	if err != nil {
		return err
	}
	before, _, err := w.view.Row(k)
	if err != nil {
		return err
	}

	f := value.Field{Name: table.RuleField(r.ID), Enc: r.Field().Enc}
	fields := slices.DeleteFunc(table.FieldList(before), func(o value.Field) bool { return o.Name == f.Name })
	at, _ := slices.BinarySearchFunc(fields, f, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	now, err := table.AppendRow(nil, slices.Insert(fields, at, f))
	if err != nil {
		return lang.Refuse("table %s has too many rules", name)
	}
	w.changes.set(&stagedRow{key: k, before: before, now: before, existed: true, exists: true}, now)
	return nil
}

// checkHandovers returns the reason why e, a change to a table's schema row, is not allowed, or "" if it is
// allowed. It forbids changes that would let rows come back that were moved to other ledgers.
func (rt *Runtime) checkHandovers(view execution.View, name string, e *execution.Effect) (string, error) {
	changes := func(field string) bool {
		return slices.ContainsFunc(e.Fields, func(f execution.FieldEffect) bool { return f.Name == field })
	}
	rules := editions.Of(rt.Edition())
	drops := rules.SchemaCells && changes(table.DroppedField)
	if !rules.Handovers || !changes(handoverField()) && !changes(table.KeyField) && !drops {
		return "", nil
	}

	_, has, err := view.Field(e.Key, handoverField())
	if err != nil || !has {
		return "", err
	}
	return fmt.Sprintf("%s: rows have been %s other ledgers, so the table keeps its key and the rule that says which", name, rule.HasGone), nil
}
