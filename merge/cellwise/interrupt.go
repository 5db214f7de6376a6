package cellwise

import (
	"slices"

	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
)

// Once a transaction waits, the rules rebuild its rows from all other writes, and may do so again for each
// of them. That work is quadratic, and it is wasted if the producer is going to hold these writes. So a
// producer may interrupt the merge there, choose its holds by what waits so far, and start again.

// maxRebuiltWrites is the number of such writes from which an interruption pays.
const maxRebuiltWrites = 64

// interrupts implements cellmerge.Merge.Interrupts.
func (t *trial) interrupts(found map[cellmerge.Tx]*cellmerge.Obstacle) bool {
	if !t.mayInterrupt || t.Mode == object.ModeTheirs {
		return false
	}
	rows, writes := map[string]bool{}, 0
	for tx := range found {
		for _, op := range t.byTx[tx].ops {
			rows[string(op.Key)] = rows[string(op.Key)] || !op.Code.IsDelta()
		}
	}
	for row, isWritten := range rows {
		isWrite := func(op operation.Op) bool { return string(op.Key) == row && !op.Code.IsDelta() }
		for _, in := range t.byRow[row] {
			if _, isFound := found[in.Tx]; !isFound && !t.merge.Left[in.Tx] && (isWritten || slices.ContainsFunc(in.ops, isWrite)) {
				writes++
			}
		}
	}
	t.isInterrupted = writes > maxRebuiltWrites
	return t.isInterrupted
}

// recordWaiting is buildResult for an interrupted merge. It merges no row.
func (p *planner) recordWaiting(t *trial) {
	for tx, obstacle := range p.waiting {
		x := t.refusals[tx]
		if obstacle != nil {
			x = &object.Exclusion{Reason: object.ReasonFieldChanged, Key: []byte(obstacle.Row), Field: obstacle.Field}
		}
		p.merge.Left[tx], p.found.Rulings[tx] = true, &execution.Ruling{Exclusion: x}
	}
	p.recordStatuses(t)
}

// IsPartial reports whether the merge was interrupted, or lacks parts of a group; see spared.go. It then
// tells only which transactions wait so far, and where the group meets a conflict.
func (o *Outcome) IsPartial() bool { return o.p.isInterrupted || o.p.isPartial }
