package cellwise

import "aergo/table/cellmerge"

// cellmerge compares a head with the block before each operation. If a branch has n commits, these n
// comparisons read n² transactions. But along a line of ordinary commits, each block has all that the one
// before it has. So one comparison with an end of the line finds a superset for all its blocks, and each
// row's few operations are then tested by themselves.
//
// The superset adds only the line's own batches, which were signed within the horizon. So neither the result
// nor the horizon depends on this shortcut.

// line is a chain of blocks in which each after the first only adds batches that were signed on its parent.
type line struct{ first, last cellmerge.Block }

// minComparisons is the number of comparisons after which a merge looks for lines.
const minComparisons = 32

// lineOf returns a line that contains b, which may be b alone.
func (p *planner) lineOf(b cellmerge.Block) line {
	if p.hasNoShortPath || len(p.diffs) < minComparisons || b == p.ours.ID || b == p.theirs.ID {
		return line{b, b}
	}
	if l, ok := p.lines[b]; ok {
		return l
	}
	l, blocks := line{b, b}, []cellmerge.Block{b}
	for p.continuesLine(l.first) {
		l.first = p.header(l.first).Parent
		blocks = append(blocks, l.first)
	}
	for p.continuesLine(p.origins.next[l.last]) {
		l.last = p.origins.next[l.last]
		blocks = append(blocks, l.last)
	}
	if p.view(l.first).convertedTxs != nil { // an edit may change what edition 1 has left waiting
		l, blocks = line{b, b}, blocks[:1]
	}
	for _, id := range blocks {
		p.lines[id] = l
	}
	return l
}

func (p *planner) continuesLine(id cellmerge.Block) bool {
	batch, ok := p.origins.commits[id]
	if !ok {
		return false
	}
	parent := p.header(p.header(id).Parent)
	return parent.TimeMillis >= p.horizonMillis && p.batch(batch).Mark.Block == parent.ID && p.err == nil
}

// opsOnlyIn returns the operations on a row of difference(in, notIn).
func (p *planner) opsOnlyIn(in, notIn cellmerge.Block, row string) (ops []*cellmerge.CellOp) {
	if d := p.diffs[[2]cellmerge.Block{in, notIn}]; d != nil {
		return d.ops[row]
	}
	most, least := p.lineOf(in).last, p.lineOf(notIn).first
	for _, op := range p.difference(most, least).ops[row] {
		if (most == in || p.Has(in, op.Tx)) && (least == notIn || !p.Has(notIn, op.Tx)) {
			ops = append(ops, op)
		}
	}
	return ops
}

// callOnlyIn returns the call of difference(in, notIn).
func (p *planner) callOnlyIn(in, notIn cellmerge.Block) cellmerge.Tx {
	if p.diffs[[2]cellmerge.Block{in, notIn}] == nil && p.difference(p.lineOf(in).last, p.lineOf(notIn).first).call == (cellmerge.Tx{}) {
		return cellmerge.Tx{}
	}
	return p.difference(in, notIn).call
}
