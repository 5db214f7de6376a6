package cellmerge

import (
	"cmp"
	"slices"

	"aergo/table/value"
)

// rowOp is one operation on a row, split by cell: the embedded CellOp is its effect on the row's existence,
// and fields holds its effects on the fields that it names.
type rowOp struct {
	*CellOp
	fields []*CellOp

	// origin says which of the rows that compete for the key the author worked on, by naming the transaction
	// that created that row. It is zero for a row that is older than all competing rows, or that was created
	// by an addition such as an increment. Operations on such a row count for every competing row.
	origin  Tx
	creates bool
	// decides is set if the operation resolves a conflict between rows that compete for one key: it keeps the
	// row that the field origin identifies, and discards the other rows. rivals is the Existence cell that
	// listed the competing rows, or nil if a merge with --ours or --theirs made the decision.
	decides bool
	rivals  Cell
}

// splitRowOps splits sorted cell operations into one group per operation on a whole row: an operation on the
// Existence cell, with the operations on fields that follow it.
func splitRowOps(ops []*CellOp) (out []*rowOp) {
	for _, a := range ops {
		if a.Field == Existence {
			out = append(out, &rowOp{CellOp: a})
		} else {
			out[len(out)-1].fields = append(out[len(out)-1].fields, a)
		}
	}
	return out
}

// written returns the fields to which the operation writes a value, leaving out the fields that it unsets.
func (o *rowOp) written() (fields []value.Field) {
	for _, a := range o.fields {
		if a.Kind == Write && a.Value != nil {
			fields = append(fields, value.Field{Name: a.Field, Enc: a.Value})
		}
	}
	return fields
}

// rivalry distinguishes the rows that have been created under one key. Each row is identified by its origin,
// the transaction that created it. Rows that were created independently of each other are called rivals.
//
// Which of these rows a branch shows is stored only while a conflict lists the rivals. Otherwise it is
// inferred from history. If a block's history has one origin, the block shows that row. If it has several,
// the block shows the row that has not been deleted or given up. If that leaves more than one row and the
// block lists no rivals, an earlier merge has found these rows identical, and they are one row from then on.
// An operation belongs to the row that its author's branch showed.
//
// A row that is deleted and created again is not a rival of its predecessor, but continues it, as in edition
// 2. So operations on a predecessor count for all its successors, which may be rivals of each other.
type rivalry struct {
	*rowMerge
	ops     []*rowOp // all operations since the oldest origin, sorted
	byPlace map[Position]*rowOp
	origins []Tx
	sameAs  map[Tx]Tx // a union-find forest of the origins that are one row
	shown   map[Block]Tx
	// previous maps the transaction that created a row (its origin) to the origin of the row's predecessor.
	// The predecessor is the last deleted row with the same key that the transaction's author had.
	previous map[Tx]Tx
	// isDisputed is set if a block that the merge may read has an unresolved conflict about whether the row
	// exists. isRecorded is set if such a block lists several rows that compete for the key.
	isDisputed, isRecorded bool

	// guessed lists the blocks whose row is inferred only from an edit that has outlived a deletion. With
	// checksGuesses, the values of such a block decide instead. Both are for Merge.mixesRivals.
	guessed       []Block
	checksGuesses bool
}

// findRivalry looks for rivals: rows that were created independently of each other under the key that is
// being merged. It returns nil if there are no rivals that matter to this merge.
func (r *rowMerge) findRivalry() *rivalry {
	if !r.Options(r.key).MayHaveRivals {
		return nil
	}
	v := r.newRivalry()
	if r.hasOneOrigin && v.hasHiddenHistory() {
		return nil
	}
	v.loadOps()
	if !v.isRecorded && !v.hasIndependentOrigins() {
		r.hasOneOrigin = len(v.origins) < 2 && v.hasHiddenHistory()
		return nil
	}
	v.assignOrigins()
	return v
}

func (r *rowMerge) newRivalry() *rivalry {
	v := &rivalry{rowMerge: r, sameAs: map[Tx]Tx{}, shown: map[Block]Tx{}, previous: map[Tx]Tx{}}
	for _, b := range append(r.sides[:], r.Bases(r.Ours, r.Theirs)...) {
		v.addRecorded(r.Open(b, r.key)[Existence])
	}
	return v
}

// assignOrigins finds the row that each of v.ops belongs to.
func (v *rivalry) assignOrigins() {
	v.byPlace = make(map[Position]*rowOp, len(v.ops))
	v.joinEqualCreations()
	for i, o := range v.ops {
		if o.creates && v.isIncluded(o.Tx) {
			v.previous[o.Tx] = cmp.Or(v.previous[o.Tx], v.originBefore(i))
		} else if o.origin == (Tx{}) {
			o.origin = v.originBefore(i)
		}
		v.byPlace[o.Place] = o
	}
	for _, b := range append(v.sides[:], v.Bases(v.Ours, v.Theirs)...) {
		v.originAt(b) // called for its side effect: it joins identical origins
	}
}

// originBefore returns the transaction that created the row on which the author of v.ops[i] worked.
func (v *rivalry) originBefore(i int) Tx {
	o := v.ops[i]
	switch {
	case i > 0 && v.ops[i-1].Place.Block == o.Place.Block:
		return v.ops[i-1].origin
	case o.ChosenSide != Block{}:
		return v.originAt(o.ChosenSide)
	case o.Chooses: // the choice accompanies a waiting transaction that its block forced
		for _, x := range slices.Backward(v.ops[:i]) {
			if v.Lacks(v.Before(o.Tx), x.Tx) && v.Saw(o.Tx, x.Tx) {
				return x.origin
			}
		}
	}
	return v.originAt(v.Before(o.Tx))
}

func (v *rivalry) addOrigin(origin Tx) {
	if !slices.Contains(v.origins, origin) {
		v.origins = append(v.origins, origin)
	}
}

func (v *rivalry) addRecorded(existence Cell) {
	v.isDisputed = v.isDisputed || existence != nil
	if !existence.HasRivals() {
		return
	}
	v.isRecorded = true
	for _, a := range existence {
		v.addOrigin(a.By)
	}
}

// loadOps fills v.ops with the operations on the row's key, and v.origins with the transactions that created
// a row under that key. It begins with the operations that only one side has. For each creating transaction
// it then adds the operations that its author had not seen, which may create further rows.
func (v *rivalry) loadOps() {
	ops := sortedOps(v.ownOps(0).all, v.ownOps(1).all)
	v.classify(ops)
	var pending []Tx
	if v.isDisputed || v.hasHiddenHistory() {
		for _, o := range v.ops {
			pending = append(pending, o.Tx)
		}
	} else if len(v.origins) == 1 && (v.lacksRow(0) || v.lacksRow(1)) {
		return // the row is simply new
	}

	for searched := []Tx(nil); ; {
		count := len(searched)
		for _, tx := range slices.Concat(pending, v.origins) {
			if !slices.ContainsFunc(searched, func(earlier Tx) bool { return earlier == tx || v.Saw(tx, earlier) }) {
				searched = append(searched, tx)
				b := v.Before(tx) // b may have an origin that was given up later
				ops = sortedOps(ops, v.opsOnlyIn(v.Ours, b).all, v.opsOnlyIn(v.Theirs, b).all, v.opsOnlyIn(b, v.Ours).all)
			}
		}
		if len(searched) == count {
			v.loadAbsentDecisions(ops)
			if v.isDisputed || v.origins != nil || slices.ContainsFunc(v.ops, (*rowOp).deletesRow) {
				v.search = v
			}
			return
		}
		v.classify(ops)
		for _, o := range v.ops {
			if pending != nil && o.deletesRow() { // a replay may begin with the deleted row
				pending = append(pending, o.Tx)
			}
		}
	}
}

// loadAbsentDecisions sets v.ops to the given operations, plus the operations that some author had seen but
// that have since been held back by a conflict or abandoned. One of the added operations may have chosen
// between different rows that were created under the same key. Without that operation, the author's branch
// would seem to have combined these rows because they were identical.
func (v *rivalry) loadAbsentDecisions(ops []*CellOp) {
	lists := [][]*CellOp{ops}
	for i, o := range v.ops {
		if i > 0 && v.ops[i-1].Place.Block == o.Place.Block || len(v.origins) < 2 {
			continue
		}
		if b := v.Before(o.Tx); len(v.originsOf(b)) > 1 && !v.Open(b, v.key)[Existence].HasRivals() {
			lists = append(lists, v.Only(b, v.Ours, v.key))
		}
	}
	if len(lists) > 1 {
		v.classify(sortedOps(lists...))
	}
}

// lacksRow reports whether the row is absent on one side of the merge, and that side has no operation on the
// row that the other side lacks.
func (v *rivalry) lacksRow(side int) bool {
	return len(v.ownOps(side).all) == 0 && v.rowAt(v.sides[side]).Fields == nil
}

// hasHiddenHistory reports whether the operations that only one side of the merge has may belong to different
// rows that were created under the same key, although both sides have all transactions that created these
// rows. That is possible only if a conflict has held back an operation, or if a row was removed while another
// row remains under the key.
func (v *rivalry) hasHiddenHistory() bool {
	isRemoval := func(a *CellOp) bool { return a.deletesRow() || a.Replaces && a.ChosenSide != Block{} }
	for side, b := range v.sides {
		ops := v.ownOps(side).forField(Existence)
		if v.excludesAny(ops) || slices.ContainsFunc(ops, func(a *CellOp) bool { return v.Lacks(v.sides[1-side], a.Tx) }) {
			return true
		}
		if slices.ContainsFunc(ops, isRemoval) && (v.rowAt(b).Fields != nil || len(v.ownOps(1-side).all) > 0) {
			return true
		}
	}
	return false
}

// classify sets v.ops to the given sorted ops. It marks the operations that create a row, and the operations
// that choose among rows that were created independently under the same key.
func (v *rivalry) classify(ops []*CellOp) {
	v.ops = splitRowOps(ops)
	var exists bool
	var rivals Cell
	for i, o := range v.ops {
		if i == 0 || v.ops[i-1].Place.Block != o.Place.Block {
			before := v.Before(o.Tx)
			rivals = v.Open(before, v.key)[Existence]
			v.addRecorded(rivals)
			if !rivals.HasRivals() {
				rivals = nil
			}
			exists = !o.Makes && rivals == nil || v.rowAt(before).Fields != nil
		}

		if o.Chooses {
			o.decides = o.Replaces && o.ChosenSide != Block{}
		} else if rivals != nil && (o.Replaces || !exists) {
			o.decides, o.rivals = true, rivals
			if !o.deletesRow() {
				o.origin = rivals.findRival(o.written())
			}
			rivals = nil
		}
		o.creates = o.Makes && !o.Chooses && !exists && o.origin == Tx{} && !slices.ContainsFunc(o.fields, (*CellOp).isAddition)
		if o.creates {
			o.origin = o.Tx
			v.addOrigin(o.Tx)
		}
		exists = !o.deletesRow()
	}
}

// hasIndependentOrigins reports whether two authors have created the row without knowing of each other.
func (v *rivalry) hasIndependentOrigins() bool {
	var last Tx
	for _, o := range v.ops {
		if !o.creates {
			continue
		}
		if last != (Tx{}) && last != o.Tx && !v.Saw(o.Tx, last) {
			return true
		}
		last = o.Tx
	}
	return false
}

// joinEqualCreations treats rows that were created with the same values as one row. It skips rows that were
// created without fields, since they give no evidence of being the same.
func (v *rivalry) joinEqualCreations() {
	var distinct []*rowOp
	for _, o := range v.ops {
		if !o.creates || o.written() == nil {
			continue
		}
		if at := slices.IndexFunc(distinct, func(x *rowOp) bool { return sameFields(x.written(), o.written()) }); at >= 0 {
			v.join(distinct[at].Tx, o.Tx)
		} else {
			distinct = append(distinct, o)
		}
	}
}

// rowOf returns the representative, in the union-find forest v.sameAs, of the transactions that count as
// having created the same row as origin.
func (v *rivalry) rowOf(origin Tx) Tx {
	for v.sameAs[origin] != (Tx{}) {
		origin = v.sameAs[origin]
	}
	return origin
}

func (v *rivalry) join(a, b Tx) {
	if a, b := v.rowOf(a), v.rowOf(b); a != b {
		v.sameAs[b] = a
	}
}

// lineage returns the transactions that created a row, and the transactions that created the earlier rows
// under the same key of which this row is a continuation. The first result is origin, which identifies the
// row.
func (v *rivalry) lineage(origin Tx) []Tx {
	found := []Tx{origin}
	for i := 0; i < len(found); i++ {
		for _, tx := range v.origins {
			if (tx == v.previous[found[i]] || v.rowOf(tx) == v.rowOf(found[i])) && !slices.Contains(found, tx) {
				found = append(found, tx)
			}
		}
	}
	return found
}

// latestLineages returns the [rivalry.lineage] of each row that was created by a transaction in origins and
// has no successor. A row that is deleted and created again is the successor of the deleted row.
func (v *rivalry) latestLineages(origins []Tx) (out [][]Tx) {
	// Each row's history is identified by the first creating transaction (origin) in its list. So start with
	// the origins that the merge includes.
	origins = slices.SortedFunc(slices.Values(origins), Tx.Compare)
	origins = slices.Concat(slices.DeleteFunc(slices.Clone(origins), func(tx Tx) bool { return !v.isIncluded(tx) }), origins)
	for _, origin := range origins {
		if slices.ContainsFunc(out, func(l []Tx) bool { return slices.Contains(l, origin) }) {
			continue
		}
		lineage := v.lineage(origin)
		out = append(slices.DeleteFunc(out, func(l []Tx) bool { return slices.Contains(lineage, l[0]) }), lineage)
	}
	return out
}

// removes reports whether the operation o deletes a row, or discards it in favor of another row with the same
// key. The row is identified by lineage, the transactions that created it and its predecessors under that
// key.
func (v *rivalry) removes(o *rowOp, lineage []Tx) bool {
	switch {
	case slices.Contains(lineage, o.origin):
		return o.deletesRow()
	case o.rivals != nil:
		return slices.ContainsFunc(o.rivals, func(a Alternative) bool { return slices.Contains(lineage, a.By) })
	}
	return o.decides && slices.ContainsFunc(lineage, func(origin Tx) bool { return v.Saw(o.Tx, origin) })
}

// originsOf selects from v.origins, the transactions that each created a row under the key. It returns a
// transaction if it is in the history of block b, or if b lacks the transaction itself but has later edits of
// the row that it created.
func (v *rivalry) originsOf(b Block) []Tx {
	return slices.DeleteFunc(slices.Clone(v.origins), func(tx Tx) bool {
		isEdit := func(o *rowOp) bool { return o.origin == tx && v.Has(b, o.Tx) }
		return !v.Has(b, tx) && !(v.Lacks(b, tx) && slices.ContainsFunc(v.ops, isEdit))
	})
}

// originAt returns the transaction that created the row which block b shows under the key, or last showed.
// The result is zero if b contains no transaction that created such a row. Every operation in b's history
// must already be assigned to the transaction that created its row.
func (v *rivalry) originAt(b Block) Tx {
	origin, known := v.shown[b]
	if known {
		return origin
	}
	had := v.originsOf(b)
	switch existence := v.Open(b, v.key)[Existence]; {
	case existence.HasRivals():
		origin = existence[0].By
	case len(had) == 1:
		origin = had[0]
	case len(had) > 1:
		var isAlive bool
		origin, isAlive = v.findSurvivor(b, had)
		if existence != nil || !isAlive && v.rowAt(b).Fields != nil {
			origin = v.findDisputed(b, had, origin)
		}
	}
	v.shown[b] = origin
	return origin
}

// findDisputed returns the origin (the creating transaction) of the row that block b shows. It is used when
// guess, the result of findSurvivor, is unreliable: either a row's deletion is in conflict in b, or b shows a
// row although every row seems deleted. The second case arises because a merge keeps a row when in doubt,
// even if each edit of the row was followed by some author's deletion.
//
// findDisputed picks the row whose operations have written most of the values that b shows or lists in
// conflicts. Rows that compete for one key share the values of a common predecessor, and may differ only in
// the transactions that deleted them.
func (v *rivalry) findDisputed(b Block, had []Tx, guess Tx) Tx {
	countWritten := func(origin Tx) (count int) {
		lineage := v.lineage(origin)
		for _, cell := range v.rowAt(b).Open {
			for _, a := range cell {
				if slices.ContainsFunc(v.ops, func(o *rowOp) bool { return o.Tx == a.By && slices.Contains(lineage, o.origin) }) {
					count++
				}
			}
		}
		for _, f := range v.rowAt(b).values {
			wrote := func(o *rowOp) bool {
				isSame := func(w value.Field) bool { return w.Name == f.Name && value.Equal(w.Enc, f.Enc) }
				return slices.Contains(lineage, o.origin) && v.Has(b, o.Tx) && slices.ContainsFunc(o.written(), isSame)
			}
			if slices.ContainsFunc(v.ops, wrote) {
				count++
			}
		}
		return count
	}
	for _, lineage := range v.latestLineages(had) {
		if countWritten(lineage[0]) > countWritten(guess) {
			guess = lineage[0]
		}
	}
	return guess
}

// findSurvivor is like [rivalry.originAt], for a block b that includes several creations of the key, listed
// in had, but records no conflict between them. It prefers a row that was created, or chosen in a conflict,
// and has not since been deleted or given up for another row. Next it prefers a row that an edit has kept
// from being deleted. If there is neither, it picks the row that was touched last, and isAlive is false.
func (v *rivalry) findSurvivor(b Block, had []Tx) (origin Tx, isAlive bool) {
	ops := slices.DeleteFunc(slices.Clone(v.ops), func(o *rowOp) bool { return !v.Has(b, o.Tx) })
	var claimed, edited, last Tx
	lastAt := -1
	for _, lineage := range v.latestLineages(had) {
		removals := slices.DeleteFunc(slices.Clone(ops), func(x *rowOp) bool { return !v.removes(x, lineage) })
		for i, o := range ops {
			if o.origin != (Tx{}) && !slices.Contains(lineage, o.origin) {
				continue
			}
			if i > lastAt && o.origin != (Tx{}) {
				last, lastAt = lineage[0], i
			}
			switch {
			case o.deletesRow() || slices.ContainsFunc(removals, func(x *rowOp) bool { return v.sawOp(x.CellOp, o.CellOp) }):
			case (o.creates || o.decides) && v.rowOf(o.origin) == v.rowOf(lineage[0]):
				claimed = cmp.Or(claimed, lineage[0])
				if !v.areListedApart(claimed, lineage[0]) {
					v.join(claimed, lineage[0])
				}
			default:
				edited = lineage[0]
			}
		}
	}
	if claimed == (Tx{}) && edited != (Tx{}) {
		v.guessed = append(v.guessed, b)
		return edited, !v.checksGuesses
	}
	return cmp.Or(claimed, last), claimed != Tx{}
}

// areListedApart reports whether a side of the merge records the rows created by the transactions a and b as
// different rows that compete for one key. Such a record counts for more than the inference that some block
// has found the two rows identical. That block may merely have lost one of the rows, through a conflict
// resolution that is waiting or that this merge excludes.
func (v *rivalry) areListedApart(a, b Tx) bool {
	return slices.ContainsFunc(v.sides[:], func(side Block) bool {
		rivals := v.Open(side, v.key)[Existence]
		lists := func(origin Tx) bool {
			return slices.ContainsFunc(rivals, func(x Alternative) bool { return v.rowOf(x.By) == v.rowOf(origin) })
		}
		return rivals.HasRivals() && lists(a) && lists(b)
	})
}
