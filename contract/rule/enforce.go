package rule

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/roweffect"
)

// Violation describes which rule a transaction would break, and where.
type Violation struct {
	Op    uint64 // the last operation that had a part in it
	Key   []byte // state key of the row
	Field string // its column, if the rule is about a single one
	// Columns are those that the rule is about.
	Columns []string
	Words   string // the table and its rule
}

// OnlyFunctions begins the words about a change of a closed table's rows by hand.
const OnlyFunctions = "only functions of contract"

// Anyone stands for a contract that may change all tables: it has been looked at which it changes.
const Anyone = "*"

// Enforcer checks transactions against the rules of tables, and caches the parsed rules. It is safe for
// concurrent use.
type Enforcer struct {
	// AllowsMixed lets one transaction change tables with and without rules. Before edition 2 such a
	// transaction fails to execute, so aergo 0.2 would refuse a block that has one.
	AllowsMixed bool
	// DefersReferences accepts references to missing rows, and still counts them. No block is executed that
	// way: it serves drafts, whose writes are checked again when they are committed.
	DefersReferences bool
	// CheckReference says why a row may not begin to refer to the row of a state key, and nothing if it may.
	// It can be nil.
	CheckReference func(view execution.View, row []byte, out *execution.Outcome) (why string, err error)

	sets sync.Map // of known, by table
}

type cacheEntry struct {
	schema []byte
	set    *Set
	table  *relation.Table
}

// Table returns a table and its rules by its schema row; nil for what it has not.
func (b *Enforcer) Table(name string, schema []byte) (*relation.Table, *Set, error) {
	if had, ok := b.sets.Load(name); ok {
		if k := had.(*cacheEntry); bytes.Equal(k.schema, schema) {
			return k.table, k.set, nil
		}
	}
	s, err := table.ParseSchema(schema)
	if err != nil {
		return nil, nil, fmt.Errorf("table %q: %w", name, err)
	}
	k := &cacheEntry{schema: bytes.Clone(schema), set: Of(name, s), table: relation.Of(name, s)}
	b.sets.Store(strings.Clone(name), k)
	return k.table, k.set, nil
}

// rowChange is a row that a transaction changes; nil for none.
type rowChange struct {
	key, before, after []byte
	table              string
	tuple              []byte
	op                 uint64
	// sets are the rules before and after a change of a schema, once they are read. The Enforcer caches only
	// one of the two.
	sets *[2]*Set
}

// checker holds the state of checking one outcome.
type checker struct {
	enforcer *Enforcer
	view     execution.View
	by       string
	changes  []rowChange
	schemas  map[string]*rowChange
	last     *Set // the latest rules that were read of a table whose schema does not change
	broken   *Violation

	taken  map[string]*uniqueClaim // unique entries, by their keys
	refers map[string]*refCountDelta
	order  []string // of both

	gone  []execution.Effect    // the entries of rows that are handed over
	byKey map[string]*rowChange // nil until it is needed
}

// uniqueClaim is what becomes of a unique entry.
type uniqueClaim struct {
	gone  bool   // a row has given it up
	tuple []byte // of the row that has it now
	rule  *Rule
	set   *Set
	at    *rowChange
}

// refCountDelta is by how much the number of rows changes that refer to one.
type refCountDelta struct {
	by   int64
	to   []byte // state key of the row
	rule *Rule  // of the last one that began to; nil if none did
	set  *Set
	at   *rowChange
}

// Enforce checks that an outcome satisfies the rules of all tables, and adds the changes of the rules'
// entries to it. by names the contract that made the outcome, and is empty if none did. Enforce returns the
// violation, or nil.
func (b *Enforcer) Enforce(view execution.View, out *execution.Outcome, by string) (*Violation, error) {
	h := &checker{enforcer: b, view: view, by: by, changes: make([]rowChange, 0, len(out.Effects))}
	if err := h.collectChanges(out); err != nil {
		return nil, err
	}
	for i := range h.changes {
		if c := &h.changes[i]; c.tuple != nil && h.broken == nil {
			if err := h.checkRow(c); err != nil {
				return nil, err
			}
		}
	}
	for i := range h.changes {
		if c := &h.changes[i]; c.tuple == nil && h.broken == nil {
			if err := h.checkSchema(c); err != nil {
				return nil, err
			}
		}
	}
	if h.broken == nil {
		if err := h.flushEntries(out); err != nil {
			return nil, err
		}
	}
	return h.broken, nil
}

// collectChanges finds the rows and schemas that an outcome changes, as they are before and after it.
func (h *checker) collectChanges(out *execution.Outcome) error {
	for i := range out.Effects {
		e := &out.Effects[i]
		kind, name, tuple, err := key.Split(e.Key)
		if err != nil {
			continue // what lies beside tables
		}
		before, exists, err := h.view.Row(e.Key)
		if errors.Is(err, execution.ErrUndeclared) && h.enforcer.AllowsMixed && h.by == "" && e.Kind == execution.EffectFields {
			// In a table without rules an operation declares only its fields. No rule asks more about such a
			// row than whether it exists afterwards.
			if kind != key.KindSchema {
				h.changes = append(h.changes, rowChange{key: e.Key, after: []byte{}, table: name, tuple: tuple, op: e.Op})
			}
			continue
		}
		if err != nil {
			return err
		}
		after, exists, err := roweffect.Apply(nil, before, exists, e)
		if errors.Is(err, table.ErrRowTooLarge) || errors.Is(err, execution.ErrEffect) {
			continue // the executor leaves it out for that
		}
		if err != nil {
			return err
		}
		if !exists {
			after = nil
		} else if after == nil {
			after = []byte{}
		}
		h.changes = append(h.changes, rowChange{key: e.Key, before: before, after: after, table: name, tuple: tuple, op: e.Op})
		if kind == key.KindSchema {
			h.changes[len(h.changes)-1].tuple = nil
		}
	}
	for i := range h.changes {
		if c := &h.changes[i]; c.tuple == nil {
			store(&h.schemas, c.table, c)
		}
	}
	return nil
}

// store sets an entry of a map, which it makes if it is nil. Most outcomes need none of the checker's maps.
func store[V any](m *map[string]V, k string, v V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[k] = v
}

// ruleSets returns the rules of a table before and after the transaction, nil for none.
func (h *checker) ruleSets(name string) (before, after *Set, err error) {
	c := h.schemas[name]
	if c != nil && c.sets != nil {
		return c.sets[0], c.sets[1], nil
	}
	if c == nil && h.last != nil && h.last.Name == name {
		return h.last, h.last, nil
	}

	k, err := key.Schema(name)
	if err != nil {
		return nil, nil, err
	}
	row, exists, err := h.view.Row(k)
	if err != nil {
		return nil, nil, err
	}
	if exists {
		if _, before, err = h.enforcer.Table(name, row); err != nil {
			return nil, nil, err
		}
	}
	switch {
	case c == nil:
		h.last = before
		return before, before, nil
	case c.after == nil:
		return before, nil, nil
	}
	_, after, err = h.enforcer.Table(name, c.after)
	c.sets = &[2]*Set{before, after}
	return before, after, err
}

func (h *checker) reportViolation(c *rowChange, columns []string, format string, args ...any) {
	if h.broken == nil {
		h.broken = &Violation{
			Op: c.op, Key: bytes.Clone(c.key), Columns: columns, Words: truncateReason(c.table + ": " + fmt.Sprintf(format, args...)),
		}
		if len(columns) == 1 {
			h.broken.Field = columns[0]
		}
	}
}

// truncateReason bounds words to what an exclusion takes.
func truncateReason(s string) string {
	if len(s) <= object.MaxReasonBytes {
		return s
	}
	return strings.ToValidUTF8(s[:object.MaxReasonBytes-3], "") + "..."
}

// rowOf returns a row for rules to look at, nil for none.
func rowOf(set *Set, c *rowChange, data []byte) *relation.Row {
	if set == nil || data == nil {
		return nil
	}
	return &relation.Row{Table: set.Table, Tuple: c.tuple, Data: data}
}

// checkRow checks a changed row against the rules of its table.
func (h *checker) checkRow(c *rowChange) error {
	before, after, err := h.ruleSets(c.table)
	if err != nil || before == nil && after == nil {
		return err
	}
	if after != nil && after.By != "" && h.by != Anyone && h.by != after.By {
		h.reportViolation(c, nil, OnlyFunctions+" %s change its rows", after.By)
		return nil
	}
	if after != nil && len(after.Handovers) > 0 {
		if err := h.checkHandovers(before, after, c); err != nil || h.broken != nil {
			return err
		}
	}
	if row := rowOf(after, c, c.after); row != nil {
		if err := h.checkRowRules(after, after.Rules, c, row); err != nil || h.broken != nil {
			return err
		}
	}
	if (before == nil || !before.AffectsEntries(nil)) && (after == nil || !after.AffectsEntries(nil) && c.after != nil) {
		return nil // no rule keeps entries beside this row
	}
	old, err := h.entriesOf(before, rowOf(before, c, c.before), c, nil)
	if err != nil {
		return err
	}
	now, err := h.entriesOf(after, rowOf(after, c, c.after), c, nil)
	if err != nil || h.broken != nil {
		return err
	}
	old, now = without(old, now), without(now, old) // what a row keeps is not looked up
	h.recordEntries(before, old, c, true)
	h.recordEntries(after, now, c, false)
	if after != nil && after.Referenced && c.before != nil && c.after == nil {
		h.adjustRefCount(refCountKey(c.key), 0, &refCountDelta{to: c.key, set: after, at: c})
	}
	return nil
}

// columnReader returns what reads the columns of a row by their IDs. One that is gone is NULL.
func columnReader(row *relation.Row) func(id string) (lang.Value, error) {
	return func(id string) (lang.Value, error) {
		at := row.Table.IndexOfID(id)
		if at < 0 {
			return lang.Value{}, nil
		}
		return row.Value(at)
	}
}

// changeOf returns what the transaction does to the row of a state key, nil for nothing.
func (h *checker) changeOf(k []byte) *rowChange {
	if h.byKey == nil {
		h.byKey = make(map[string]*rowChange, len(h.changes))
		for i := range h.changes {
			h.byKey[string(h.changes[i].key)] = &h.changes[i]
		}
	}
	return h.byKey[string(k)]
}

// checkRowRules looks at the rules that are about a row alone.
func (h *checker) checkRowRules(set *Set, rules []*Rule, c *rowChange, row *relation.Row) error {
	look := columnReader(row)
	for _, r := range rules {
		switch r.Kind {
		case lang.RuleRequired:
			for _, id := range r.Columns {
				v, err := look(id)
				if _, ok := errors.AsType[*lang.Refusal](err); ok {
					continue // it is there, and long
				}
				if err != nil {
					return err
				}
				if v.Kind() == lang.Null && set.IndexOfID(id) >= 0 {
					h.reportViolation(c, []string{id}, "%s is required", set.Schema.Names(id)[0])
					return nil
				}
			}
		case lang.RuleCheck:
			holds, err := r.Check.Holds(look)
			if refused, ok := errors.AsType[*lang.Refusal](err); ok {
				h.reportViolation(c, r.Columns, "%s: %s", r.label(set.Schema), refused.Words)
				return nil
			}
			if err != nil {
				return err
			}
			if !holds {
				h.reportViolation(c, r.Columns, "%s does not hold", r.label(set.Schema))
				return nil
			}
		}
	}
	return nil
}

// label returns what a rule is called in an exclusion: its name, if somebody gave it one.
func (r *Rule) label(s *table.Schema) string {
	if strings.HasPrefix(r.ID, string(r.Kind)+" ") {
		return r.Describe(s)
	}
	return r.ID
}
