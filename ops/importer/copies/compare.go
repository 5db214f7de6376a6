package copies

import (
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/ops/importer/change"
	"aergo/table/normalize"
)

// Verdict is the outcome of merging a file against each version that it may come from.
type Verdict struct {
	// Newest is the newest of these versions. It is the file's base if there is no doubt, or if the user
	// answers that the file was edited after the changes in question.
	Newest Candidate
	// Older is the base if the user answers "before". It is nil if all results agree.
	Older *Candidate
	// Agreed are the changes of the present version that all results have, if there is a doubt.
	Agreed change.List
	// Doubted are the other changes that the file makes as an edit of Newest.
	Doubted change.List
	// Unsettled are the cells that are still in doubt after the answer "before", since the file may be older
	// yet. They are conflicts.
	Unsettled change.Cells
	// Clashes are the keys under which the file adds a row, as an edit of Older, and the table another.
	Clashes [][]byte
}

// Decide is [Find] and [Compare] for a working file, over which its user may have saved somebody's copy.
// So a Saved version is in question too, if the file has edits of its own and takes back most of the rows
// since, and several. If the user has said that the file is outdated, and no version shows that, their
// saves count like changes that have arrived.
func Decide(f File, versions []Version, isOutdated bool) (Verdict, error) {
	f.asksAboutSaves = true
	candidates, err := Find(f, func(yield func(Version, error) bool) {
		slices.Values(versions)(func(v Version) bool { return yield(v, nil) })
	})
	if err != nil {
		return Verdict{}, err
	}
	v, err := Compare(f, candidates)
	if err != nil {
		return v, err
	}
	if !isOutdated || v.Older != nil || v.Newest.ID > 0 || len(versions) == 1 {
		return v, nil
	}
	for i := range versions {
		versions[i].Standing, versions[i].IsOwn = max(versions[i].Standing, Unlikely), false
	}
	versions[1].Standing = HandedOut
	if v, err = Decide(f, versions, false); v.Older == nil || v.Older.putsBack {
		return v, err
	}
	f.Counters = change.Counters{} // the user may have meant another table, so a sum needs their look
	r, err := f.merge(*v.Older)
	if err == nil {
		v.Unsettled = r.Disputed
	}
	return v, err
}

// Compare merges f against each of the candidates that [Find] has returned.
func Compare(f File, candidates []Candidate) (Verdict, error) {
	v := Verdict{Newest: candidates[0]}
	if len(candidates) == 1 {
		return v, nil
	}
	newest, err := f.merge(v.Newest)
	if err != nil {
		return v, err
	}

	v.Agreed = newest.ForTable.Without(newest.Disputed)
	var older *result
	for _, c := range candidates[1:] {
		if c.Standing == Saved && older == nil && v.Newest.ID == 0 { // nothing else has shown the file to be old
			continue
		}
		r, err := f.merge(c)
		if err != nil {
			return v, err
		}
		if r.isOwnUndo() && !f.MayAdopt && f.rest() == (Signs{}) || r.equals(newest, f.HidesKey) {
			continue
		}
		v.Agreed = agreeWith(v.Agreed, r, f.HidesKey)
		if older == nil || c.putsBackStep && !older.IsUpload {
			older, v.Unsettled = r, nil
		} else if c.Standing >= min(older.Standing, HandedOut) {
			v.Unsettled = v.Unsettled.With(r.Disputed).With(f.otherSums(older, r))
		}
	}
	if older == nil {
		return Verdict{Newest: v.Newest}, nil
	}

	v.Older, v.Clashes = &older.Candidate, older.clashes
	v.Doubted = v.Agreed.Inverse().Then(newest.ForTable)
	return v, nil
}

// result is what a file does to the present version, if it comes from a candidate.
type result struct {
	Candidate
	change.MergeResult
	edits   change.List // from the candidate to the file
	clashes [][]byte
}

func (f File) merge(c Candidate) (*result, error) {
	edits, err := f.Edits(c.Behind)
	if err != nil {
		return nil, err
	}
	r := &result{Candidate: c, edits: c.Behind.Then(edits)}
	if f.KeepsRows {
		r.edits = slices.DeleteFunc(slices.Clone(r.edits), func(c format.Change) bool { return c.Removed })
	}
	r.MergeResult = change.Merge(r.edits, c.Behind, f.Counters)

	// Two new rows with one key are in doubt as a whole, and not only in the cells that both have filled.
	mine := r.edits.ByKey()
	for _, theirs := range c.Behind {
		if !f.HidesKey && IsClash(mine[string(theirs.Tuple)], &theirs) {
			r.clashes = append(r.clashes, theirs.Tuple)
		}
	}
	return r, nil
}

// IsClash reports whether two changes, which may be nil, add different rows under one key.
func IsClash(mine, theirs *format.Change) bool {
	return mine != nil && theirs != nil && mine.Added && theirs.Added && !holds(mine, theirs)
}

// holds reports whether a new row has all the values of another.
func holds(row, other *format.Change) bool {
	return !slices.ContainsFunc(other.Fields, func(f format.FieldChange) bool { return !isSameCell(&f, change.FieldIn(row, f.Name)) })
}

// isOwnUndo reports whether the file does nothing but take back its user's change of one row. That is an
// ordinary edit: nobody saves an old version without editing it. But a source does send one snapshot twice.
func (r *result) isOwnUndo() bool {
	return r.Standing == Unlikely && r.isAllOwn && len(r.Behind) == 1 && len(r.edits) == 0
}

func (r *result) equals(other *result, hidesKey bool) bool {
	return !r.IsPartial && len(r.Disputed) == len(other.Disputed) && r.Disputed.Covers(other.Disputed) &&
		countCells(r.ForTable) == countCells(other.ForTable) &&
		countCells(common(r.ForTable, other.ForTable, hidesKey)) == countCells(r.ForTable)
}

// agreeWith returns those of the changes that r makes too, without a conflict.
func agreeWith(changes change.List, r *result, hidesKey bool) change.List {
	if r.IsPartial {
		return nil
	}
	doubted := slices.Clone(r.Disputed)
	for _, tuple := range r.clashes {
		doubted = append(doubted, change.Cell{Key: change.KeyText(tuple)})
	}
	return common(changes, r.ForTable.Without(doubted), hidesKey)
}

// common returns the changes of a that b makes too. A new row without a key gets another key in each result.
func common(a, b change.List, hidesKey bool) change.List {
	rows, added := b.ByKey(), map[string]int{}
	for _, c := range b {
		if c.Added && hidesKey {
			added[CellsOf(c)]++
		}
	}
	shared := slices.DeleteFunc(slices.Clone(a), func(c format.Change) bool {
		if c.Added && hidesKey {
			added[CellsOf(c)]--
			return added[CellsOf(c)] < 0
		}
		other := rows[string(c.Tuple)]
		return other == nil || other.Added != c.Added || other.Removed != c.Removed || c.Added && !(holds(&c, other) && holds(other, &c))
	})
	return shared.Where(func(c *format.Change, f *format.FieldChange) bool {
		return c.Added || c.Removed || isSameCell(f, change.FieldIn(rows[string(c.Tuple)], f.Name))
	})
}

// otherSums returns the counters to which the result of an older version gives another sum than r.
func (f File) otherSums(r, older *result) (cells change.Cells) {
	mine, others, behind := r.ForTable.ByKey(), older.ForTable.ByKey(), r.Behind.ByKey()
	for _, c := range r.edits {
		for _, typed := range c.Fields {
			sum, other := change.FieldIn(mine[string(c.Tuple)], typed.Name), change.FieldIn(others[string(c.Tuple)], typed.Name)
			if !f.Counters.Columns[typed.Name] || c.Added || c.Removed || sum == nil || isSameCell(sum, other) {
				continue
			}
			inTable := typed.Before
			if newer := change.FieldIn(behind[string(c.Tuple)], typed.Name); newer != nil {
				inTable = newer.After
			}
			cells = append(cells, change.CellOf(c.Tuple, typed.Name, typed.After, inTable))
		}
	}
	return cells
}

// isSameCell reports whether two changes give a cell the same value. b may be nil.
func isSameCell(a, b *format.FieldChange) bool {
	return b != nil && normalize.SamePlain(a.After, b.After)
}

// countCells counts the changed cells, and the added and removed rows.
func countCells(all change.List) (n int) {
	for _, c := range all {
		if c.Added || c.Removed {
			n++
		} else {
			n += len(c.Fields)
		}
	}
	return n
}

// CellsOf returns a text that is equal for added and removed rows with equal cells.
func CellsOf(c format.Change) string {
	cells := make([]string, len(c.Fields))
	for i, f := range c.Fields {
		enc := f.After
		if c.Removed {
			enc = f.Before
		}
		cells[i] = fmt.Sprintf("%q=%q", f.Name, change.PlainText(enc))
	}
	slices.Sort(cells)
	return strings.Join(cells, "")
}
