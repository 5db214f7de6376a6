package rule

import (
	"bytes"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/state/key"
	"aergo/table"
)

// checkSchema holds all rows of a table to rules that it gets, and forgets what those that go have kept.
func (h *checker) checkSchema(c *rowChange) error {
	before, after, err := h.ruleSets(c.table)
	if err != nil {
		return err
	}
	if c.after != nil {
		s, err := table.ParseSchema(c.after)
		if err != nil {
			return err
		}
		if s.IsDropped && before != nil && before.Referenced {
			if err := h.checkUnreferenced(c); err != nil || h.broken != nil {
				return err
			}
		}
		mayHandOver := h.by == Anyone || before != nil && len(before.Handovers) > 0
		for _, f := range s.Rules {
			if r, err := Parse(f); err != nil || relation.Of(c.table, s) == nil || r.Kind == HandedOver && !mayHandOver {
				h.reportViolation(c, []string{"rule." + f.Name}, "rule %.60q cannot be read, or the table states no key", f.Name)
				return nil
			}
		}
	}
	has := func(s *Set, r *Rule) bool {
		return s != nil && slices.ContainsFunc(s.Rules, func(o *Rule) bool { return o.ID == r.ID && bytes.Equal(o.Field().Enc, r.Field().Enc) })
	}
	var fresh, gone []*Rule
	if after != nil {
		fresh = slices.DeleteFunc(slices.Clone(after.Rules), func(r *Rule) bool { return r.Kind == lang.RuleDefault || has(before, r) })
	}
	if before != nil {
		gone = slices.DeleteFunc(slices.Clone(before.Rules), func(r *Rule) bool {
			return r.Kind != lang.RuleUnique && r.Kind != lang.RuleReferences || has(after, r)
		})
	}
	for _, r := range fresh {
		if r.Kind != lang.RuleReferences {
			continue
		}
		if _, other, err := h.ruleSets(r.Table); err != nil || other == nil || !other.Referenced || len(other.Key) != len(r.Columns) {
			h.reportViolation(c, []string{"rule." + r.ID}, "%s, which is no table with a key of as many columns", r.Describe(after.Schema))
			return err
		}
	}
	if len(fresh)+len(gone) == 0 {
		return nil
	}
	return h.checkUnchangedRows(c, before, after, fresh, gone)
}

// checkUnreferenced refuses to drop a table that the rules of another table refer to. The drop suspends the
// table's own rules, so deleting its rows would no longer be checked.
func (h *checker) checkUnreferenced(c *rowChange) error {
	return h.view.Rows([]byte{byte(key.KindSchema)}, func(k, _ []byte) (bool, error) {
		_, name, _, err := key.Split(k)
		if err != nil {
			return false, err
		}
		_, other, err := h.ruleSets(name)
		if other != nil && slices.ContainsFunc(other.Rules, func(r *Rule) bool { return r.Table == c.table }) {
			h.reportViolation(c, []string{table.DroppedField}, "%s refers to it", name)
		}
		return h.broken == nil, err
	})
}

// checkUnchangedRows holds the rows that the transaction leaves as they are to rules that are new.
func (h *checker) checkUnchangedRows(c *rowChange, before, after *Set, fresh, gone []*Rule) error {
	isOne := func(list []*Rule) func(*Rule) bool {
		return func(r *Rule) bool { return slices.ContainsFunc(list, func(o *Rule) bool { return o.ID == r.ID }) }
	}
	return h.view.Rows(key.TablePrefix(c.table), func(k, data []byte) (bool, error) {
		if h.changeOf(k) != nil {
			return true, nil
		}
		_, _, tuple, err := key.Split(k)
		if err != nil {
			return false, err
		}
		at := &rowChange{key: bytes.Clone(k), table: c.table, tuple: bytes.Clone(tuple), op: c.op}
		if row := rowOf(after, at, data); row != nil && len(fresh) > 0 {
			if err := h.checkRowRules(after, fresh, at, row); err != nil || h.broken != nil {
				return false, err
			}
			list, err := h.entriesOf(after, row, at, isOne(fresh))
			if err != nil {
				return false, err
			}
			h.recordEntries(after, list, at, false)
		}
		if len(gone) > 0 {
			list, err := h.entriesOf(before, rowOf(before, at, data), at, isOne(gone))
			if err != nil {
				return false, err
			}
			h.recordEntries(before, list, at, true)
		}
		return h.broken == nil, nil
	})
}
