package rule

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/internal/cache"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/roweffect"
)

// Violation describes which rule a transaction would break, and where.
type Violation struct {
	Op    uint64 // index of the last operation involved
	Key   []byte // state key of the row
	Field string // the column, if the rule has only one
	// Columns are the columns of the rule.
	Columns []string
	Words   string // the message, which names the table and the rule
}

// OnlyFunctions is part of the error message that refuses a direct change to the rows of a closed table.
const OnlyFunctions = "only functions of contract"

// Anyone can be passed to [Enforcer.Enforce] in place of a contract's name. It allows changes to every table
// that is closed (changeable only by one contract). It is for callers that have already checked which tables
// each contract changes.
const Anyone = "*"

// Enforcer checks transactions against the rules of tables, and caches the parsed rules. It is safe for
// concurrent use.
type Enforcer struct {
	// AllowsMixed lets one transaction change tables with and without rules. Before edition 2 such a
	// transaction fails to execute, so aergo 0.2 would refuse a block that has one.
	AllowsMixed bool
	// DefersReferences accepts references to missing rows, and still includes them in the reference counts.
	// No block is executed that way: the option is for uncommitted drafts, whose writes are checked again
	// when they are committed.
	DefersReferences bool
	// CheckReference, if not nil, returns the reason why a new reference to the row with the given state key
	// is not allowed, or "" if it is.
	CheckReference func(view execution.View, row []byte, out *execution.Outcome) (why string, err error)

	sets cache.Map[cacheEntry] // by table name
}

// NewEnforcer returns an Enforcer with none of its options set.
func NewEnforcer() *Enforcer { return &Enforcer{sets: cache.NewMap[cacheEntry]()} }

type cacheEntry struct {
	schema []byte
	set    *Set
	table  *relation.Table
}

// Table parses a schema row, and returns the table and its rules. The table is nil if the schema has no key,
// and the set is nil if it has no rules.
func (b *Enforcer) Table(name string, schema []byte) (*relation.Table, *Set, error) {
	if k := b.sets.Load(name); k != nil && bytes.Equal(k.schema, schema) {
		return k.table, k.set, nil
	}
	s, err := table.ParseSchema(schema)
	if err != nil {
		return nil, nil, fmt.Errorf("table %q: %w", name, err)
	}
	k := &cacheEntry{schema: bytes.Clone(schema), set: Of(name, s), table: relation.Of(name, s)}
	b.sets.Store(strings.Clone(name), k)
	return k.table, k.set, nil
}

// rowChange is a row or a schema that a transaction changes. before or after is nil if the row is absent, and
// tuple is nil for a schema.
type rowChange struct {
	key, before, after []byte
	table              string
	tuple              []byte
	op                 uint64
	// sets holds the table's rules before and after a schema change, once they have been read. The Enforcer
	// caches only one of these two sets of rules.
	sets *[2]*Set
}

// checker holds the state for checking the effects of one transaction against the rules.
type checker struct {
	enforcer  *Enforcer
	view      execution.View
	by        string
	changes   []rowChange
	schemas   map[string]*rowChange
	last      *Set // cache of the last rules read for a table whose schema is unchanged
	violation *Violation

	uniqueClaims map[string]*uniqueClaim // changed unique entries, by state key
	refCounts    map[string]*refCountDelta
	order        []string // keys of uniqueClaims and refCounts, in order of first use

	handedOver []execution.Effect    // the entries for rows that are handed over
	byKey      map[string]*rowChange // built on first use
}

// uniqueClaim records how a transaction changes which row holds one value of a unique key.
type uniqueClaim struct {
	isReleased bool   // a row has given up the entry
	tuple      []byte // key of the row that claims the entry; nil if none does
	rule       *Rule
	set        *Set
	at         *rowChange
}

// refCountDelta records the change in the number of rows that refer to one row.
type refCountDelta struct {
	delta int64
	to    []byte // state key of the referenced row
	rule  *Rule  // rule of the last new reference; nil if there is none
	set   *Set
	at    *rowChange
}

// Enforce checks that the row changes in out, a transaction's outcome, satisfy the rules of all tables. It
// also adds to out the updates of the extra state entries that are stored to enforce the rules. The argument
// by names the contract that made the row changes, and is empty if none did. Enforce returns the violation,
// or nil.
func (b *Enforcer) Enforce(view execution.View, out *execution.Outcome, by string) (*Violation, error) {
	h := &checker{enforcer: b, view: view, by: by, changes: make([]rowChange, 0, len(out.Effects))}
	if err := h.collectChanges(out); err != nil {
		return nil, err
	}
	for i := range h.changes {
		if c := &h.changes[i]; c.tuple != nil && h.violation == nil {
			if err := h.checkRow(c); err != nil {
				return nil, err
			}
		}
	}
	for i := range h.changes {
		if c := &h.changes[i]; c.tuple == nil && h.violation == nil {
			if err := h.checkSchema(c); err != nil {
				return nil, err
			}
		}
	}
	if h.violation == nil {
		if err := h.flushEntries(out); err != nil {
			return nil, err
		}
	}
	return h.violation, nil
}

// collectChanges records the rows and schemas that an outcome changes, with their values before and after.
func (h *checker) collectChanges(out *execution.Outcome) error {
	for i := range out.Effects {
		e := &out.Effects[i]
		kind, name, tuple, err := key.Split(e.Key)
		if err != nil {
			continue // the key belongs to no table
		}
		before, exists, err := h.view.Row(e.Key)
		if errors.Is(err, execution.ErrUndeclared) && h.enforcer.AllowsMixed && h.by == "" && e.Kind == execution.EffectFields {
			// In a table without rules, an operation declares access only to the fields that it names, so
			// reading the whole row fails. Rules only need to know that such a row exists afterwards.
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
			continue // the executor excludes the transaction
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

// store sets an entry of *m, and allocates the map if it is nil. Most outcomes need none of the checker's
// maps.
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
	if h.violation == nil {
		h.violation = &Violation{
			Op: c.op, Key: bytes.Clone(c.key), Columns: columns, Words: truncateReason(c.table + ": " + fmt.Sprintf(format, args...)),
		}
		if len(columns) == 1 {
			h.violation.Field = columns[0]
		}
	}
}

// truncateReason truncates s to the maximum length of an exclusion's reason.
func truncateReason(s string) string {
	if len(s) <= object.MaxReasonBytes {
		return s
	}
	return strings.ToValidUTF8(s[:object.MaxReasonBytes-3], "") + "..."
}

// rowOf wraps data as a row of the table whose rules are in set. It returns nil if set or data is nil.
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
		if err := h.checkHandovers(before, after, c); err != nil || h.violation != nil {
			return err
		}
	}
	if row := rowOf(after, c, c.after); row != nil {
		if err := h.checkRowRules(after, after.Rules, c, row); err != nil || h.violation != nil {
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
	if err != nil || h.violation != nil {
		return err
	}
	old, now = without(old, now), without(now, old) // skip the entries that do not change
	h.recordEntries(before, old, c, true)
	h.recordEntries(after, now, c, false)
	if after != nil && after.Referenced && c.before != nil && c.after == nil {
		h.adjustRefCount(table.ReferenceCountKey(c.key), 0, &refCountDelta{to: c.key, set: after, at: c})
	}
	return nil
}

// columnReader returns a function that reads the columns of row by ID. A column that does not exist reads as
// NULL.
func columnReader(row *relation.Row) func(id string) (lang.Value, error) {
	return func(id string) (lang.Value, error) {
		at := row.Table.IndexOfID(id)
		if at < 0 {
			return lang.Value{}, nil
		}
		return row.Value(at)
	}
}

// changeOf returns the transaction's change to the row with the state key k, or nil.
func (h *checker) changeOf(k []byte) *rowChange {
	if h.byKey == nil {
		h.byKey = make(map[string]*rowChange, len(h.changes))
		for i := range h.changes {
			h.byKey[string(h.changes[i].key)] = &h.changes[i]
		}
	}
	return h.byKey[string(k)]
}

// checkRowRules checks row against the rules that involve no other row: required columns and checks.
func (h *checker) checkRowRules(set *Set, rules []*Rule, c *rowChange, row *relation.Row) error {
	look := columnReader(row)
	for _, r := range rules {
		switch r.Kind {
		case lang.RuleRequired:
			for _, id := range r.Columns {
				v, err := look(id)
				if _, ok := errors.AsType[*lang.Refusal](err); ok {
					continue // the value exists, but programs cannot read it
				}
				if err != nil {
					return err
				}
				if v.Kind() == lang.Null && set.IndexOfID(id) >= 0 {
					h.reportViolation(c, []string{id}, "%s is required", set.Schema.NameOf(id))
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

// Admits reports whether a row is known to meet the rules that involve no other row.
func (s *Set) Admits(tuple, data []byte) bool {
	var h checker
	err := h.checkRowRules(s, s.Rules, &rowChange{}, &relation.Row{Table: s.Table, Tuple: tuple, Data: data})
	return err == nil && h.violation == nil
}

// label returns the rule's name for an exclusion's message or, if the rule is unnamed, its description.
func (r *Rule) label(s *table.Schema) string {
	if strings.HasPrefix(r.ID, string(r.Kind)+" ") {
		return r.Describe(s)
	}
	return r.ID
}
