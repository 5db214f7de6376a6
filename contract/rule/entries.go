package rule

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
)

// entriesOf returns the extra state entries that are stored for row to enforce unique keys and references.
// row may be nil. If computing the entries is refused, it records that as a violation of the table's rules.
func (h *checker) entriesOf(set *Set, row *relation.Row, c *rowChange, only func(*Rule) bool) (list ruleEntries, err error) {
	if row == nil {
		return list, nil
	}
	list, err = set.entriesOf(row, only)
	if refused, ok := errors.AsType[*lang.Refusal](err); ok {
		h.reportViolation(c, nil, "%s", refused.Words)
		return list, nil
	}
	return list, err
}

// without returns the entries of list that are not in others.
func without(list, others ruleEntries) ruleEntries {
	lacks := func(all []ruleEntry) func(ruleEntry) bool {
		return func(e ruleEntry) bool {
			return slices.ContainsFunc(all, func(o ruleEntry) bool { return bytes.Equal(o.key, e.key) })
		}
	}
	return ruleEntries{
		unique: slices.DeleteFunc(slices.Clone(list.unique), lacks(others.unique)),
		refers: slices.DeleteFunc(slices.Clone(list.refers), lacks(others.refers)),
	}
}

// recordEntries records that a row gains the entries in list, which are its values of unique keys and its
// references to other rows. If isRemoval is set, it records that the row loses these entries instead.
func (h *checker) recordEntries(set *Set, list ruleEntries, c *rowChange, isRemoval bool) {
	for _, e := range list.unique {
		at := h.uniqueClaims[string(e.key)]
		if at == nil {
			at = &uniqueClaim{}
			store(&h.uniqueClaims, string(e.key), at)
			h.order = append(h.order, string(e.key))
		}
		switch {
		case isRemoval:
			at.isReleased = true
		case at.tuple != nil:
			h.reportViolation(c, e.rule.Columns, "there is a row with this %s already", e.rule.formatColumns(set.Schema, " and "))
			return
		default:
			at.tuple, at.rule, at.set, at.at = c.tuple, e.rule, set, c
		}
	}
	for _, e := range list.refers {
		by := refCountDelta{to: e.row, rule: e.rule, set: set, at: c}
		if isRemoval {
			by.rule = nil
			h.adjustRefCount(e.key, -1, &by)
		} else {
			h.adjustRefCount(e.key, 1, &by)
		}
	}
}

// formatColumns returns the names of a rule's columns, joined by separator.
func (r *Rule) formatColumns(s *table.Schema, separator string) string {
	names := lists.Map(r.Columns, s.NameOf)
	return strings.Join(names, separator)
}

func (h *checker) adjustRefCount(k []byte, by int64, about *refCountDelta) {
	at := h.refCounts[string(k)]
	if at == nil {
		at = about
		store(&h.refCounts, string(k), at)
		h.order = append(h.order, string(k))
	}
	at.delta += by
	if about.rule != nil {
		at.rule, at.set, at.at = about.rule, about.set, about.at
	}
}

// flushEntries compares the index entries that the checker has collected for unique, references and handover
// rules with the stored entries, and adds the differences to the row changes in out.
func (h *checker) flushEntries(out *execution.Outcome) error {
	put := func(k string, at *rowChange, data []byte) {
		kind := execution.EffectPut
		if data == nil {
			kind = execution.EffectDelete
		}
		e := out.Add([]byte(k), kind)
		e.Row = data
		if at != nil {
			e.Op = at.op
		}
	}
	for _, e := range h.handedOver {
		put(string(e.Key), nil, e.Row)
	}
	for _, k := range h.order {
		if n := h.refCounts[k]; n != nil {
			if err := h.checkReference(n, out); err != nil || h.violation != nil {
				return h.explainUndeclared(err, n.set, n.at)
			}
			if err := h.flushRefCount(k, n, put); err != nil || h.violation != nil {
				return h.explainUndeclared(err, n.set, n.at)
			}
			continue
		}
		c := h.uniqueClaims[k]
		if c.isReleased && c.tuple == nil {
			put(k, nil, nil)
			continue
		}
		had, exists, err := h.view.Row([]byte(k))
		if err != nil {
			return h.explainUndeclared(err, c.set, c.at)
		}
		entry := object.AppendBytes(nil, c.tuple)
		switch {
		case exists && bytes.Equal(had, entry):
		case exists && !c.isReleased:
			h.reportViolation(c.at, c.rule.Columns, "there is a row with this %s already", c.rule.formatColumns(c.set.Schema, " and "))
			return nil
		default:
			put(k, c.at, entry)
		}
	}
	return nil
}

// checkReference applies Enforcer.CheckReference to a row that has gained a reference.
func (h *checker) checkReference(n *refCountDelta, out *execution.Outcome) error {
	if n.rule == nil || h.enforcer.CheckReference == nil {
		return nil
	}
	why, err := h.enforcer.CheckReference(h.view, n.to, out)
	if why != "" {
		h.reportViolation(n.at, n.rule.Columns, "%s", why)
	}
	return err
}

func (h *checker) flushRefCount(k string, n *refCountDelta, put func(string, *rowChange, []byte)) error {
	had, found, err := h.view.Row([]byte(k))
	if err != nil {
		return err
	}
	refers := int64(0)
	if found {
		r := object.NewReader(had)
		refers = int64(r.UintMax(1 << 62))
		if err := r.End(); err != nil {
			return fmt.Errorf("rows that refer to %x: %w", n.to, err)
		}
	}
	refers += n.delta
	exists := true // no check is needed if references are only removed
	if c := h.changeOf(n.to); c != nil {
		exists = c.after != nil
	} else if n.rule != nil {
		if exists, err = h.view.Exists(n.to); err != nil {
			return err
		}
	}
	switch {
	case !exists && !h.enforcer.DefersReferences && n.rule != nil:
		h.reportViolation(n.at, n.rule.Columns, "there is no row in %s with this %s",
			n.rule.Table, n.rule.formatColumns(n.set.Schema, " and "))
	case !exists && !h.enforcer.DefersReferences && refers > 0:
		h.reportViolation(n.at, nil, "other rows refer to this one")
	case n.delta != 0 && refers <= 0:
		put(k, n.at, nil)
	case n.delta != 0:
		put(k, n.at, object.AppendUint(nil, uint64(refers)))
	}
	return nil
}
