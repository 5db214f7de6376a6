package edit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/format"
	"aergo/internal/problem"
	"aergo/merge"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
)

// A merge compares rows by their keys. Where one side has made other columns the key of a table, and both
// have changed its rows, the rows get the key back that the two sides had in common, are merged by it, and
// then move to the new key. A merge that would leave rows of such a table in dispute is refused, for they
// cannot move before somebody has decided.

// ErrKeyChanged says that two sides have changed the rows of a table, one of them its key as well, and that
// they cannot be merged.
var ErrKeyChanged = problem.New("edit.key-changed", "its key has changed")

// keyChange is a table of which the two sides of a merge have changed rows, and one the key. Columns are
// named by their fields.
type keyChange struct {
	table        string
	common, next []string
}

// keyChanges returns the tables that have to be merged by the key that both sides had.
func keyChanges(ctx context.Context, l *branch.Ledger, p *merge.Plan, mode object.Mode) ([]keyChange, error) {
	if !editions.Of(l.Edition).ComparesStates || len(p.Bases) == 0 {
		return nil, nil
	}
	base, ours, theirs := l.State(p.Bases[0]), l.State(p.Target), l.State(p.Source)
	schemas := state.Span{From: []byte{byte(rowkey.KindSchema)}, To: []byte{byte(rowkey.KindSchema) + 1}}
	var names []string
	for _, side := range []state.Tree{ours, theirs} {
		err := state.DiffWithin(ctx, base, side, schemas, func(k, before, now []byte) error {
			_, name, _, err := rowkey.Split(k)
			if err == nil && before != nil && now != nil && !slices.Contains(names, name) {
				names = append(names, name)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(names)
	var out []keyChange
	for _, name := range names {
		x, err := keyChangeOf(ctx, name, base, ours, theirs, mode)
		if err != nil {
			return nil, err
		}
		if x != nil {
			out = append(out, *x)
		}
	}
	return out, nil
}

// keyChangeOf looks at one table. It returns nil if that is merged like any other.
func keyChangeOf(ctx context.Context, name string, base, ours, theirs state.Tree, mode object.Mode) (*keyChange, error) {
	var keys [3][]string
	for i, side := range []state.Tree{base, ours, theirs} {
		schema, err := schemaIn(ctx, side, name)
		if err != nil || schema == nil || len(schema.Key) == 0 {
			return nil, err
		}
		keys[i] = keyFields(schema)
	}
	mine, err := hasMoved(ctx, name, base, ours, keys[0], keys[1])
	if err != nil {
		return nil, err
	}
	other, err := hasMoved(ctx, name, base, theirs, keys[0], keys[2])
	if err != nil || !mine && !other {
		return nil, err
	}
	for _, sides := range [][2]state.Tree{{base, ours}, {base, theirs}, {ours, theirs}} {
		if differ, err := rowsDiffer(ctx, name, sides[0], sides[1]); err != nil || !differ {
			return nil, err
		}
	}
	out := &keyChange{table: name, common: keys[0], next: keys[1]}
	switch {
	case !mine, other && mode == object.ModeTheirs:
		out.next = keys[2]
	case other && !slices.Equal(keys[1], keys[2]) && mode != object.ModeOurs:
		return nil, fmt.Errorf("table %s: %w on both sides, to %s and to %s", name, ErrKeyChanged, strings.Join(keys[1], ", "), strings.Join(keys[2], ", "))
	}
	return out, nil
}

// schemaIn returns the schema of a table in a state, nil if it has none.
func schemaIn(ctx context.Context, t state.Tree, name string) (*table.Schema, error) {
	k, err := rowkey.Schema(name)
	if err != nil {
		return nil, err
	}
	row, ok, err := t.Get(ctx, k)
	if err != nil || !ok {
		return nil, err
	}
	return table.ParseRepairedSchema(row)
}

// keyFields returns the fields of the key's columns, which keep their names when the columns get others.
func keyFields(s *table.Schema) []string {
	out := slices.Clone(s.Key)
	for i, name := range out {
		if c, ok := s.Column(name); ok {
			out[i] = c.Field()
		}
	}
	return out
}

// hasMoved says whether the rows of a table have moved to another key. They have not if its columns only have
// other names.
func hasMoved(ctx context.Context, name string, before, now state.Tree, from, to []string) (bool, error) {
	for _, side := range []struct {
		tree       state.Tree
		key, apart []string
	}{{before, to, from}, {now, from, to}} {
		fields := slices.DeleteFunc(slices.Clone(side.key), func(f string) bool { return slices.Contains(side.apart, f) })
		if len(fields) == 0 {
			continue
		}
		found := false
		prefix := rowkey.TablePrefix(name)
		err := side.tree.Range(ctx, prefix, rowkey.PrefixEnd(prefix), func(_, row []byte) error {
			if found = slices.ContainsFunc(fields, func(f string) bool { _, has := table.Lookup(row, f); return has }); found {
				return errStop
			}
			return nil
		})
		if found {
			return true, nil
		}
		if err != nil {
			return false, err
		}
	}
	return false, nil
}

// rowsDiffer says whether a table has other rows in one state than in another.
func rowsDiffer(ctx context.Context, name string, a, b state.Tree) (bool, error) {
	prefix := rowkey.TablePrefix(name)
	err := state.DiffWithin(ctx, a, b, state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}, func(_, _, _ []byte) error { return errStop })
	if errors.Is(err, errStop) {
		return true, nil
	}
	return false, err
}

// byCommonKeys is makeBlocks for tables that have to be merged by the key that both sides had. It has a copy
// of the merge, whose plan it replaces.
func (m merging) byCommonKeys(ctx context.Context, tables []keyChange) error {
	if m.repo.Config().Network {
		return fmt.Errorf("table %s: %w on one side, and rows on both", tables[0].table, ErrKeyChanged)
	}

	l := Through(m.ledger, m.writer) // which has the blocks in between, too
	k := keySetter{ctx: ctx, repo: m.repo, ledger: l, writer: m.writer, tables: tables}
	head, err := k.set(m.target.ID, m.plan.Target, false)
	if err != nil {
		return err
	}
	source, err := k.set(m.plan.Source.Branch, m.plan.Source, false)
	if err != nil {
		return err
	}

	m.ledger = l
	if m.plan, err = merge.NewPlan(ctx, l.Chain, l.Edition, head, source); err != nil {
		return err
	}
	if err := m.makeBlocks(ctx); err != nil || m.out.UpToDate {
		return err
	}

	if head, err = l.Block(ctx, m.out.Block); err != nil {
		return err
	}
	if head, err = k.set(m.target.ID, head, true); err != nil {
		return err
	}
	m.out.Block, m.out.Height = head.ID, head.Height
	return nil
}

// keySetter gives tables another key, in blocks of their own.
type keySetter struct {
	ctx    context.Context
	repo   *plumbing.Repository
	ledger *branch.Ledger
	writer store.Writer
	tables []keyChange
}

// set returns a block on a head, in which the tables have the key that the merge gives them, or the one that
// the sides had in common; the head if they have it.
func (k *keySetter) set(onBranch object.Hash, head branch.Block, isMerged bool) (branch.Block, error) {
	p := branch.NewPending(head)
	change := &plumbing.Change{Repo: k.repo, Ledger: k.ledger, Writer: k.writer}
	message := ""
	for _, t := range k.tables {
		tree, err := k.ledger.PendingState(k.ctx, p, head)
		if err != nil {
			return head, err
		}
		schema, err := schemaIn(k.ctx, tree, t.table)
		if err != nil {
			return head, err
		}
		fields := t.common
		if isMerged {
			fields = t.next
		}
		if slices.Equal(fields, keyFields(schema)) {
			continue
		}
		if err := k.checkDecided(head, t.table); err != nil {
			return head, err
		}
		names := slices.Clone(fields)
		for i, f := range names {
			if at := slices.IndexFunc(schema.Columns, func(c table.Column) bool { return c.Field() == f }); at >= 0 {
				names[i] = schema.Columns[at].Name
			}
		}
		message = fmt.Sprintf("Table %s has the key %s", t.table, strings.Join(names, ", "))
		if err := changeSchema(k.ctx, change, Base{Ledger: k.ledger, Head: head, Pending: p}, tree, SchemaChange{Table: t.table, Key: names}, new(SchemaChanged)); err != nil {
			return head, fmt.Errorf("table %s: %w on one side, and rows on both: %w", t.table, ErrKeyChanged, err)
		}
	}
	if p.Count() == 0 {
		return head, nil
	}
	return k.seal(onBranch, head, p, message)
}

// checkDecided fails if rows of a table are in dispute: to move them would decide that.
func (k *keySetter) checkDecided(head branch.Block, name string) error {
	disputes, err := k.ledger.Disputes(k.ctx, head)
	if err != nil {
		return err
	}
	prefix := rowkey.TablePrefix(name)
	var rows []string
	for i := range disputes {
		if tuple, in := bytes.CutPrefix(disputes[i].Key, prefix); in {
			comps, err := rowkey.Decode(tuple)
			if err != nil {
				return err
			}
			rows = append(rows, strings.TrimSpace(format.FormatKey(comps)+" "+disputes[i].Field))
		}
	}
	if len(rows) == 0 {
		return nil
	}
	more := ""
	if n := len(rows); n > maxNamedMisfits {
		rows, more = rows[:maxNamedMisfits], fmt.Sprintf(" and %d more", n-maxNamedMisfits)
	}
	return fmt.Errorf("table %s: %w on one side, and these rows differ on both: %s%s", name, ErrKeyChanged, strings.Join(rows, ", "), more)
}

// seal makes a block of pending transactions, which a later merge takes cell by cell.
func (k *keySetter) seal(onBranch object.Hash, head branch.Block, p *branch.Pending, message string) (branch.Block, error) {
	signer, err := k.repo.Sealer(k.ctx, k.ledger)
	if err != nil {
		return head, err
	}
	now := k.repo.Now()
	signed := branch.Commitment{Head: head, Author: signer, Message: message, Authored: now, IsByMerge: true}
	batch, err := k.ledger.SignPending(k.writer, p, signed, object.Hash{})
	if err != nil {
		return head, err
	}
	x := k.ledger.NewExecutor(k.writer, branch.After(head, now))
	if err := x.Propose(k.ctx, []branch.Span{{Batch: batch, Count: batch.Count}}); err != nil {
		return head, err
	}
	return k.ledger.Seal(k.ctx, k.writer, branch.Draft{Branch: onBranch, Run: x}, signer)
}
