package cellwise

import (
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// Flaws returns what the edition has merged wrongly, in no order.
func (o *Outcome) Flaws() (flaws []cellmerge.Flaw) {
	p := o.p
	for row := range p.contested {
		if flaw := p.merge.FindFlaw(row); flaw != nil {
			flaws = append(flaws, *flaw)
		}
	}
	if !p.IsReplay && len(p.contested) > 0 {
		flaws = append(flaws, p.findLostConflicts()...)
	}
	return flaws
}

// findLostConflicts returns a flaw for each transaction that waits on one side, and that the merge wrongly
// applies.
func (p *planner) findLostConflicts() (flaws []cellmerge.Flaw) {
	sides := [...]*blockView{p.ours, p.theirs}
	for side, overruling := range [...]object.Mode{object.ModeTheirs, object.ModeOurs} {
		if p.Mode == overruling { // the user has asked for the transaction's values
			continue
		}
		for _, tx := range p.lackedBy(sides[side], sides[1-side]) {
			s := p.status(sides[side], tx)
			if s.Waits() && p.contested[s.Row] && p.merge.LosesConflict(side, tx, s.Row, s.Field) {
				flaws = append(flaws, cellmerge.Flaw{Kind: cellmerge.LostConflict, Row: s.Row})
			}
		}
	}
	return flaws
}
