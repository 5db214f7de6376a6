package vm

import (
	"fmt"
	"slices"

	"aergo/contract/rule"
	"aergo/internal/hint"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// maxRepairs limits the number of fields of one transaction that merge logic may repair.
const maxRepairs = 64

// enforceRules checks a transaction's outcome against the rules of tables. In a merge, the target's merge
// logic may replace a field value that violates a rule. It returns the violation that remains, or nil.
func (rt *Runtime) enforceRules(view execution.View, m *execution.MergeContext, out *execution.Outcome) (*rule.Violation, error) {
	made := len(out.Effects)
	var asked []string
	for {
		broken, err := rt.enforcer.Enforce(view, out, "")
		if err != nil || broken == nil || m == nil || m.Resolver == nil || len(asked) == maxRepairs {
			return broken, err
		}
		out.Effects = out.Effects[:made] // drop the entries that Enforce has added
		at := slices.IndexFunc(out.Effects, func(e execution.Effect) bool { return string(e.Key) == string(broken.Key) })
		kind, name, tuple, err := key.Split(broken.Key)
		if err != nil || at < 0 || kind != key.KindRow || !m.Resolver.Mends(name) {
			return broken, nil //nolint:nilerr // merge logic is about rows of tables alone
		}
		repaired := false
		for _, field := range broken.Columns {
			id := string(broken.Key) + "\x00" + field
			if repaired || slices.Contains(asked, id) {
				continue
			}
			asked = append(asked, id)
			c := &execution.Conflict{Table: name, Tuple: tuple, Field: field, Author: m.Author, TimeMillis: m.TimeMillis, Broken: true}
			if repaired, err = rt.repairField(view, m.Resolver, c, out, &out.Effects[at]); err != nil ||
				out.Exclusion != nil && len(out.Effects) == 0 {
				return nil, err
			}
		}
		if !repaired {
			return broken, nil
		}
	}
}

// repairField asks merge logic for a value to replace the value that the row change e writes to a field, and
// updates e. It reports false if the logic has no rule for the field.
func (rt *Runtime) repairField(
	view execution.View, by execution.Resolver, c *execution.Conflict, out *execution.Outcome, e *execution.Effect,
) (bool, error) {
	schemaKey, err := key.Schema(c.Table)
	if err != nil {
		return false, err
	}
	if c.Schema, _, err = view.Row(schemaKey); err != nil {
		return false, err
	}
	schema, err := table.ParseSchema(c.Schema)
	if err != nil || slices.Contains(schema.Key, c.Field) {
		return false, err
	}
	before, exists, err := view.Row(e.Key)
	if err != nil {
		return false, err
	}
	if exists {
		c.Ours = before
	}
	if c.Theirs, _, err = roweffect.Apply(nil, before, exists, e); err != nil {
		return false, err
	}
	answer, err := by.Resolve(c)
	switch {
	case err != nil || answer.Unruled:
		return false, err
	case answer.Exclude:
		out.Exclude(object.Exclusion{
			Reason: object.ReasonResolver, Op: e.Op, Key: slices.Clone(e.Key), Field: c.Field, Found: []byte(answer.Words()),
		})
		return false, nil
	}
	if reason := schema.FitsIn(rt.Edition(), c.Field, answer.Value); reason != object.ReasonNone {
		return false, hint.With(fmt.Errorf("%w: %s.%s: the answer %s does not fit: %v",
			execution.ErrResolver, c.Table, c.Field, value.AppendJSON(nil, answer.Value), reason),
			"the branch's merge logic gives a value that the column does not allow; aergo branch shows the logic, "+
				"and aergo schema TABLE the columns; change the row or the column, and try again")
	}
	set := execution.Effect{Kind: execution.EffectFields, Ensure: true}
	roweffect.AddField(&set, c.Field, answer.Value)
	if e.Kind == execution.EffectPut {
		e.Row, _, err = roweffect.Apply(nil, e.Row, true, &set)
	} else {
		fields := slices.DeleteFunc(slices.Clone(e.Fields), func(f execution.FieldEffect) bool { return f.Name == c.Field })
		at := 0
		for at < len(fields) && fields[at].Name < c.Field {
			at++
		}
		e.Fields = slices.Insert(fields, at, set.Fields[0])
	}
	if out.Verdict == object.VerdictApplied {
		out.Verdict = object.VerdictResolved
	}
	return true, err
}
