package rule

import (
	"bytes"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/state/key"
	"aergo/table"
)

// checkSchema checks a schema change. All rows of the table must satisfy the added rules. The extra state
// entries that the removed rules kept, such as for unique keys, are deleted.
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
			if err := h.checkUnreferenced(c); err != nil || h.violation != nil {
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
	var added, removed []*Rule
	if after != nil {
		added = slices.DeleteFunc(slices.Clone(after.Rules), func(r *Rule) bool { return r.Kind == lang.RuleDefault || has(before, r) })
	}
	if before != nil {
		removed = slices.DeleteFunc(slices.Clone(before.Rules), func(r *Rule) bool {
			return r.Kind != lang.RuleUnique && r.Kind != lang.RuleReferences || has(after, r)
		})
	}
	for _, r := range added {
		if r.Kind != lang.RuleReferences {
			continue
		}
		if _, other, err := h.ruleSets(r.Table); err != nil || other == nil || !other.Referenced || len(other.Key) != len(r.Columns) {
			h.reportViolation(c, []string{"rule." + r.ID}, "%s, which is no table with a key of as many columns", r.Describe(after.Schema))
			return err
		}
	}
	if len(added)+len(removed) == 0 {
		return nil
	}
	return h.checkUnchangedRows(c, before, after, added, removed)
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
		return h.violation == nil, err
	})
}

// checkUnchangedRows handles the rows that a transaction leaves unchanged while it changes their table's
// rules. It checks these rows against the added rules. It also updates the entries that the added and removed
// rules store beside each row.
func (h *checker) checkUnchangedRows(c *rowChange, before, after *Set, added, removed []*Rule) error {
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
		if row := rowOf(after, at, data); row != nil && len(added) > 0 {
			if err := h.checkRowRules(after, added, at, row); err != nil || h.violation != nil {
				return false, err
			}
			list, err := h.entriesOf(after, row, at, isOne(added))
			if err != nil {
				return false, err
			}
			h.recordEntries(after, list, at, false)
		}
		if len(removed) > 0 {
			list, err := h.entriesOf(before, rowOf(before, at, data), at, isOne(removed))
			if err != nil {
				return false, err
			}
			h.recordEntries(before, list, at, true)
		}
		return h.violation == nil, nil
	})
}
