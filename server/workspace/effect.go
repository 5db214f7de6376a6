package workspace

import (
	"cmp"
	"fmt"
	"slices"

	"aergo/ops/display"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/server/gateway"
	"aergo/server/gateway/cells"
	"aergo/table/derived"
)

// maxEffectRows limits the changed rows that an effect lists.
const maxEffectRows = 200

// effect is what an [action] would do.
type effect struct {
	Changes   []cells.TableDiff
	Rows      uint64   // the number of rows that change
	HasMore   bool     // Changes lacks some of them
	Conflicts int      // the number of open conflicts that end
	Formulas  []string // the columns whose formulas lose an input
	Proposes  bool     // the caller can only propose the action

	digest object.Hash // of all changes
}

// readEffect compares a version with the commit that an action has made on it, if any.
func readEffect(v *gateway.Visit, version, commit object.Hash, proposes bool) (*effect, error) {
	e, commit := &effect{Proposes: proposes}, cmp.Or(commit, version)
	l, before, err := v.Repository().Inside().LedgerAndBlock(v.Context(), version)
	if err != nil {
		return nil, err
	}
	after, err := l.Block(v.Context(), commit)
	if err != nil {
		return nil, err
	}
	e.Conflicts = max(gateway.CountConflicts(v, before)-gateway.CountConflicts(v, after), 0)

	var listed []repo.Difference
	err = v.Repository().Diff(v.Context(), version.String(), commit.String(), "", func(d repo.Difference) error {
		if cells.DescribeBookkeeping(d.Table) != "" { // some of these rows have random keys
			return nil
		}
		e.digest = object.Sum(fmt.Append(e.digest[:], d.Table, d.Key, d.Kind, d.Fields))
		if d.Schema {
			listed = append(listed, d)
			return e.addFormulas(v, l.State(before), d.Table, version, commit)
		}
		if !display.IsInternal(d.Table) {
			e.Rows++
		}
		e.HasMore = len(listed) >= maxEffectRows
		if !e.HasMore {
			listed = append(listed, d)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	e.Changes, err = v.Diffs(listed, commit.String())
	return e, err
}

// addFormulas notes the formulas of a table that read a column which the commit drops.
func (e *effect) addFormulas(v *gateway.Visit, before state.Tree, name string, version, commit object.Hash) error {
	t, err := compareTable(v, name, version, commit)
	if err != nil {
		return err
	}
	dropped := t.Dropped()
	record := derived.NewRecord(t.id)
	if err := record.Load(v.Context(), before); err != nil {
		return err
	}
	for _, c := range t.now.Copy().Columns {
		f, _ := record.Formula(c.Field())
		inputs := slices.Concat(f.Inputs, f.Ranges)
		if slices.ContainsFunc(dropped, func(d repo.ColumnRename) bool { return slices.Contains(inputs, d.From) }) {
			e.Formulas = append(e.Formulas, c.Name)
		}
	}
	return nil
}
