package cellmerge

import (
	"maps"
	"slices"

	"aergo/repo/object"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// rivalView is for a key under which several rows (rivals) were created independently. It is the key's
// history as if only one of these rows had ever existed. It lets the ordinary rules merge that row: the other
// rows' operations are left out, and a decision in favor of another row becomes a deletion.
//
// Suppose Ann creates {name: Cy} and Bob {name: Bo}. Ann merges Bob's branch and keeps her row, while Bob
// adds a phone number. In the view of the row Cy nothing conflicts. In the view of the row Bo, Ann has
// deleted a row that Bob has edited, so the row survives (rule 7 of the package comment). Ann's next merge of
// Bob's branch therefore lists Bo again, now with the number.
type rivalView struct {
	History
	rivalry *rivalry
	origins []Tx // the row's lineage
}

// includes reports whether w shows the operations on one of the rows that compete for a key, namely the row
// that was created by the transaction origin.
func (w *rivalView) includes(origin Tx) bool {
	return origin == Tx{} || slices.Contains(w.origins, origin)
}

// Row implements History.
func (w *rivalView) Row(at Block, _ string) Row {
	v := w.rivalry
	row := v.rowAt(at).Row
	if !row.HasRivals() {
		if row.Fields == nil || !w.includes(v.originAt(at)) {
			return Row{}
		}
		return row
	}

	var out Row
	rivals := row.Open[Existence]
	if w.includes(rivals[0].By) && row.Fields != nil {
		out = Row{Fields: row.Fields, Open: withCell(row.Open, Existence, Cell{{}})}
	}
	for _, a := range rivals[1:] {
		if w.includes(a.By) && out.Fields == nil {
			out.Fields = a.Value
		} else if w.includes(a.By) {
			out.Open = w.addVersion(at, out, a)
		}
	}
	return out
}

// addVersion returns the cells of row that are in conflict, after adding each field value that version has
// and row lacks as a further conflicting value. version is another variant of the same row, as produced by
// listVersions. A variant does not record which transactions wrote its values, so addVersion looks them up in
// the history.
func (w *rivalView) addVersion(at Block, row Row, version Alternative) map[string]Cell {
	v := w.rivalry
	var ops []*CellOp
	for _, origin := range w.origins {
		ops = sortedOps(ops, w.Only(at, w.Before(origin), v.key))
	}

	open := map[string]Cell{}
	maps.Copy(open, row.Open)
	names, other := rowcodec.ByName(row.Fields), rowcodec.ByName(version.Value)
	maps.Copy(names, other)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		cell := row.Cell(name)
		if cell.Has(other[name]) {
			continue
		}
		_, written := v.liveWrites(filterOps(ops, func(a *CellOp) bool { return a.Field == name }))
		if len(cell) == 1 {
			cell = attribute(cell.Shown(), written, false)
		}
		open[name] = slices.Concat(cell, attribute(other[name], written, false))
	}
	return open
}

// Open implements History.
func (w *rivalView) Open(at Block, row string) map[string]Cell {
	if w.History.Open(at, row) == nil {
		return nil
	}
	return w.Row(at, row).Open
}

// Only implements History.
func (w *rivalView) Only(in, notIn Block, row string) []*CellOp {
	return w.translate(w.History.Only(in, notIn, row))
}

// translate converts the ops on a key, for which several rows compete, to ops on the one row that w follows.
// It drops the ops on the other rows. An op that deletes w's row, or chooses another row in its place,
// becomes a deletion.
func (w *rivalView) translate(ops []*CellOp) (out []*CellOp) {
	v := w.rivalry
	for _, o := range splitRowOps(sortedOps(ops)) {
		if known := v.byPlace[o.Place]; known != nil {
			o = known
		} else if v.isOrigin(o.Tx) { // neither side has the operation, or it is older than all rivals
			o.origin = o.Tx
		} else {
			o.origin = v.originAt(w.Before(o.Tx))
		}

		isIncluded := w.includes(o.origin)
		switch {
		case isIncluded && o.rivals != nil && !o.creates && !o.deletesRow() && !slices.ContainsFunc(o.fields, (*CellOp).isAddition):
			out = append(out, w.translateChoice(o)...)
		case isIncluded:
			out = append(append(out, o.CellOp), o.fields...)
		case v.removes(o, w.origins):
			out = append(out, &CellOp{Tx: o.Tx, Place: o.Place, Whole: o.Whole})
		}
	}
	return out
}

func (v *rivalry) isOrigin(tx Tx) bool { return slices.Contains(v.origins, tx) }

// translateChoice returns the cell operations for o. The operation o resolves a conflict between rows that
// were created under the same key: it keeps the row that w represents, and gives up the other rows. Such an
// operation has to write the whole row. But only the fields that it changes count as written, so that it does
// not conflict with concurrent edits.
func (w *rivalView) translateChoice(o *rowOp) []*CellOp {
	v := w.rivalry
	before := w.Row(w.Before(o.Tx), v.key)
	wasListed := !w.includes(o.rivals[0].By)
	names, after := rowcodec.ByName(before.Fields), map[string][]byte{}
	for _, f := range o.written() {
		names[f.Name], after[f.Name] = nil, f.Enc
	}
	isEdited := map[string]bool{} // fields edited earlier in the same block; before lacks these edits
	for _, x := range v.ops {
		for _, a := range x.fields {
			if x.Place.Block == o.Place.Block && x.Place.Number < o.Place.Number && !wasListed {
				names[a.Field], isEdited[a.Field] = nil, true
			}
		}
	}
	for name := range before.Open {
		names[name] = nil
	}

	ops := []*CellOp{{Tx: o.Tx, Value: Present(), Place: o.Place, Whole: o.Whole, Chooses: true}}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if cell := before.Cell(name); isEdited[name] || wasListed && cell.IsOpen() || !value.Equal(cell.Shown(), after[name]) {
			ops = append(ops, &CellOp{Tx: o.Tx, Field: name, Value: after[name], Place: o.Place, Whole: o.Whole})
		}
	}
	return ops
}

// rivalResult is the merged state of one of several rows that were created independently under the same key.
type rivalResult struct {
	*RowResult
	origins []Tx
}

func (r *rivalResult) has(origin Tx) bool { return slices.Contains(r.origins, origin) }

// mergeRow merges one of the different rows that were created under the same key. origins lists the
// transactions that created this row.
func (v *rivalry) mergeRow(origins []Tx) *rivalResult {
	view := &rivalView{History: v.History, rivalry: v, origins: origins}
	m := *v.Merge
	m.History, m.rows = view, nil
	m.Done = map[string][]*CellOp{v.key: view.translate(v.Done[v.key])}
	return &rivalResult{m.newRowMerge(v.key).run(), origins}
}

// run separately merges each of the rows that were created independently under the same key, and combines the
// rows that still exist afterwards into one RowResult.
func (v *rivalry) run() *RowResult {
	var all, alive []*rivalResult
	for _, origins := range v.latestLineages(v.origins) {
		all = append(all, v.mergeRow(origins))
	}
	slices.SortStableFunc(all, func(a, b *rivalResult) int { return v.rank(a) - v.rank(b) })
	for _, r := range all {
		isEqual := func(x *rivalResult) bool { return len(x.Open)+len(r.Open) == 0 && SameFields(x.Fields, r.Fields) }
		if at := slices.IndexFunc(alive, isEqual); at >= 0 && r.Fields != nil {
			alive[at].origins = slices.Concat(alive[at].origins, r.origins)
		} else if r.Fields != nil {
			alive = append(alive, r)
		}
	}
	if joined := v.joinByLogic(alive); joined != nil {
		alive = []*rivalResult{joined}
	}

	shown := all[0]
	if alive != nil {
		shown = alive[0]
	}
	out := shown.RowResult
	out.rivals = &rivalOutcome{rivalry: v, shown: shown, alive: alive}
	out.Ours, out.Theirs = v.rowAt(v.Ours).Row, v.rowAt(v.Theirs).Row
	for _, f := range v.rowAt(v.Ours).values {
		if out.Cells[f.Name] == nil && !shown.has(v.originAt(v.Ours)) {
			out.Cells[f.Name] = out.Cell(f.Name)
		}
	}
	if len(alive) > 1 {
		v.listRivals(out, alive)
	}
	return out
}

// rank returns the priority of r among the rows that compete for one key. The row with the lowest number is
// shown. As with a conflicting cell, the target branch keeps showing its own row, unless a user forces
// another row.
func (v *rivalry) rank(r *rivalResult) int {
	isShownOn := func(b Block) bool { return v.rowAt(b).Shown() != nil && r.has(v.originAt(b)) }
	switch {
	case r.Shown() == nil:
		return 6
	case !v.isIncluded(r.origins[0]): // the row's creation is excluded, and only its edits remain
		return 5
	case slices.ContainsFunc(v.ops, func(o *rowOp) bool { return v.Forced[o.Tx] && r.has(o.origin) && !o.deletesRow() }):
		return 0
	case v.Options(v.key).PrefersTheirs && isShownOn(v.Theirs):
		return 1
	case isShownOn(v.Ours):
		return 2
	case isShownOn(v.Theirs):
		return 3
	}
	return 4
}

// joinByLogic merges two rows that were created independently under one key into a single row. It does so if
// they have different values in some fields, and the target's merge logic resolves all of these fields.
// Otherwise it returns nil.
func (v *rivalry) joinByLogic(alive []*rivalResult) *rivalResult {
	differs := func(f value.Field) bool {
		other, has := rowcodec.Lookup(alive[1].Fields, f.Name)
		return has && !value.Equal(other, f.Enc)
	}
	if !v.Options(v.key).HasLogic || len(alive) != 2 || !slices.ContainsFunc(rowcodec.List(alive[0].Fields), differs) {
		return nil
	}
	if joined := v.mergeRow(slices.Concat(alive[0].origins, alive[1].origins)); joined.Fields != nil && joined.Open == nil {
		return joined
	}
	return nil
}

// listRivals records in out a conflict about the row's existence, which lists the rows in alive: the
// surviving rows that were created independently under the same key. out is the merge result of alive[0].
func (v *rivalry) listRivals(out *RowResult, alive []*rivalResult) {
	rivals, listed := Cell{{By: alive[0].origins[0]}}, slices.Clone(alive)
	if !out.IsHidden() {
		listed = listed[1:]
	}
	slices.SortFunc(listed, func(a, b *rivalResult) int { return a.origins[0].Compare(b.origins[0]) })
	for _, r := range listed {
		rivals = append(rivals, listVersions(r.Row, r.origins[0])...)
	}

	out.Forced = slices.DeleteFunc(out.Forced, func(field string) bool { return field == Existence })
	if out.IsHidden() {
		out.Row = Row{Open: withRivals(nil, rivals, nil)}
	} else {
		out.Open = withRivals(out.Open, rivals, Present())
	}
}

// rivalOutcome is the part of a RowResult that concerns rivals: different rows that were created
// independently under the same key.
type rivalOutcome struct {
	*rivalry
	shown *rivalResult
	alive []*rivalResult
}

// blocks reports whether tx has to wait because different rows were created under the same key. An atomic tx
// has to wait if it changes one of these rows that the conflict lists but the branch does not show. Any tx
// has to wait if it edits a row whose creating transaction is waiting or was given up.
func (r *rivalOutcome) blocks(tx Tx) bool {
	return slices.ContainsFunc(r.ops, func(o *rowOp) bool {
		at := slices.IndexFunc(r.alive, func(x *rivalResult) bool { return x.has(o.origin) })
		if o.Tx != tx || at < 0 || o.deletesRow() {
			return false
		}
		return at > 0 && o.Whole != object.Hash{} || !slices.ContainsFunc(r.alive[at].origins, r.isIncluded)
	})
}

// IsOnRival reports whether tx leaves the row that the merge shows untouched, and changes only other rows
// that compete, or once competed, for the same key.
func (r *RowResult) IsOnRival(tx Tx) bool {
	if r.rivals == nil {
		return false
	}
	return !slices.ContainsFunc(r.rivals.ops, func(o *rowOp) bool { return o.Tx == tx && (o.origin == Tx{} || r.rivals.shown.has(o.origin)) })
}

// RivalOf returns the merged fields of the row that a side shows, if SidesAreRivals.
func (r *RowResult) RivalOf(side Block) []byte {
	return r.rivals.alive[r.rivals.findShown(side)].Fields
}

// findShown returns the index in o.alive of the row that a block shows, or -1.
func (r *rivalOutcome) findShown(b Block) int {
	return slices.IndexFunc(r.alive, func(x *rivalResult) bool { return x.has(r.originAt(b)) })
}

// SidesAreRivals reports whether the two sides show different rows that were created independently under the
// same key, and that both survive the merge.
func (r *RowResult) SidesAreRivals() bool {
	if r.rivals == nil || r.Shown() == nil || r.Ours.Shown() == nil || r.Theirs.Shown() == nil {
		return false
	}
	ours, theirs := r.rivals.findShown(r.rivals.Ours), r.rivals.findShown(r.rivals.Theirs)
	return ours != theirs && min(ours, theirs) == 0
}

// IsGivenUp reports whether the merge drops the row that a side (0 for ours, 1 for theirs) showed, in favor
// of a rival: another row that was created independently under the same key. The side's row is then neither
// shown nor listed in a conflict.
func (r *RowResult) IsGivenUp(side int) bool {
	if r.rivals == nil || r.Shown() == nil {
		return false
	}
	origin := r.rivals.originAt(r.rivals.sides[side])
	return origin != Tx{} && !slices.ContainsFunc(r.rivals.alive, func(x *rivalResult) bool { return x.has(origin) })
}
