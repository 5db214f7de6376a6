package hold

import (
	"maps"
	"slices"

	"aergo/merge/lineage"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/roweffect"
)

// The rules give the target's additions to the last incoming write of a number. If a check refuses the sum,
// they merge again without that write, and so on, which is quadratic:
//
//	base:   n: 1000, with the check n >= 0
//	ours:   n += -750
//	theirs: n=999, n=998, ..., n=0
//
// One pass finds that this would end at n=749. The later writes depend on that one.

// holdOverdrawn holds the writes that the rules would refuse in this way, if the merge was interrupted.
func (r *round) holdOverdrawn() {
	if !r.IsPartial() {
		return
	}
	rows, isRefused := map[string]bool{}, map[cellmerge.Tx]bool{}
	for tx, x := range r.refusedByRules() {
		rows[string(x.Key)], isRefused[tx] = true, true
	}
	tried := slices.DeleteFunc(r.incoming(rows), func(c *change) bool { return !r.isApplied(c) && !isRefused[c.Tx] })
	byRow, check := lineage.GroupByKey(tried, rows), r.NewRowCheck()

	for _, row := range slices.Sorted(maps.Keys(byRow)) {
		work := byRow[row]
		var refused []member // newest first
		for i, effect := range slices.Backward(r.forecastRows(work)) {
			if work[i].Op.Code != operation.Put || i+1 < len(work) && work[i+1].Tx == work[i].Tx {
				continue
			}
			x := check(work[i].Change, effect)
			if x == nil {
				break
			}
			refused = append(refused, member{change: work[i].Change, refusal: x})
		}
		if len(refused) < 2 {
			continue
		}
		if !r.sides.IsReplay { // in a replay, a single value does not wait for the one before it
			refused = refused[len(refused)-1:]
		}
		for _, m := range slices.Backward(refused) {
			r.hold(m.change, entry{HoldCause: causeOfRefusal(m.refusal)})
		}
		r.hasSearchedSource = false
	}
}

// forecastRows returns, for each step, the values that a row would get if the merge ended with that step. It
// returns nil unless the steps only put and add, and each has seen the one before.
func (r *round) forecastRows(work rowWork) []execution.Effect {
	row := string(work[0].Op.Key)
	merged := r.MergedRow(row)
	isOther := func(s step) bool { return s.Op.Code != operation.Incr && (s.Op.Code != operation.Put || !s.Op.SawRow) }
	if merged == nil || merged.Ours.Shown() == nil || !r.keepsSchema(work[0]) || slices.ContainsFunc(work, isOther) ||
		len(r.splitLines(slices.Compact(work.Changes()))) > 1 {
		return nil
	}

	start, values := r.past.Row(r.past.Before(work[0].Tx), row), map[string][]byte{}
	for _, s := range work {
		for _, f := range s.Op.Fields {
			values[f.Name] = start.Cell(f.Name).Shown()
		}
	}
	seen := make([]map[string][]byte, len(work))
	for i, s := range work {
		for _, f := range s.Op.Fields {
			if s.Op.Code == operation.Incr {
				f.Value = plus(values[f.Name], f.Value)
			}
			values[f.Name] = f.Value
		}
		seen[i] = maps.Clone(values)
	}

	effects := slices.Repeat([]execution.Effect{{Key: work[0].Op.Key}}, len(work))
	for _, field := range slices.Sorted(maps.Keys(values)) {
		added := plus(merged.Cell(field).Shown(), negated(values[field]))
		for i := range effects {
			v := seen[i][field]
			if sum := plus(v, added); sum != nil {
				v = sum
			}
			roweffect.AddField(&effects[i], field, v)
		}
	}
	return effects
}
