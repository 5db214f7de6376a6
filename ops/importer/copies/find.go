package copies

import (
	"iter"
	"slices"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/importer/change"
)

// File is a file that has come back.
type File struct {
	// Edits returns the changes from the present version to the file. Rows without a key are paired as if the
	// file came from the version that lacks the changes in behind. For [Find], the result need only cover the
	// cells of behind.
	Edits    func(behind change.List) (change.List, error)
	Counters change.Counters
	HidesKey bool
	// KeepsRows is set if the rows that the file lacks stay in the table.
	KeepsRows bool
	// TrustsCounters lets an equal number in a counter show that the file has a change. That suits an edited
	// working file, which is seldom outdated, and would otherwise be in question after each pulled sale.
	TrustsCounters bool
	// Rest, unless nil, reads the rest of the file. It is called only if the table's rows leave a doubt.
	Rest func() Signs
	// MayAdopt is set if the file may be a snapshot from elsewhere. Its source adopts corrections one by one,
	// so that a later one says nothing about those before it.
	MayAdopt bool

	asksAboutSaves bool // see Decide
}

// Standing says how likely a file is to come from a version, before anything is known of the file.
type Standing int

const (
	// Saved is a version that the user has replaced by a file of their own. Taking that back is an ordinary
	// edit, unless the file may be outdated anyway; see [Decide].
	Saved Standing = iota
	// Unlikely is a version that nobody is known to hold. It counts only if the file puts back its values.
	Unlikely
	// HandedOut is the present version, or one that aergo has given to somebody.
	HandedOut
	// Named is a version that was handed out under the file's name.
	Named
)

// Version is a state of a table, or of its working file.
type Version struct {
	ID int // the caller's number for it; 0 for the present one
	// Step leads to the next newer version. It is empty for the present one.
	Step     change.List
	Standing Standing
	// HasStamp is set if the version has the file's stamp.
	HasStamp bool
	// IsOwn is set if the user has made Step.
	IsOwn bool
	// HasReturned is set if the edits of a file from this version may have been merged before. That file
	// contains the merge's change, and still lacks those before it.
	HasReturned bool
	// IsImport is set if Step may be such a merge.
	IsImport bool
	// IsFix is set if Step is known to be no earlier snapshot, so that each of its rows counts.
	IsFix bool
	// IsUpload is set if the version is a file that the user has sent back. A question goes back no further.
	IsUpload bool
	// IsPartial is set if Step lacks rows or values, so that no file can be merged against the version.
	IsPartial bool
}

func (v *Version) isClaimed() bool { return v.HasStamp || v.Standing == Named }

// A Candidate is a version that a file may come from.
type Candidate struct {
	Version
	Behind change.List // leads from it to the present version

	isAllOwn     bool // Behind is the user's own work
	putsBackStep bool // the file has one of the version's values that Step has replaced
	putsBack     bool // the same for Behind
}

// isAround reports whether somebody is known to have the version as a file that has not returned yet.
func (c Candidate) isAround() bool {
	return c.ID > 0 && (c.isClaimed() || c.Standing == HandedOut && !c.HasReturned)
}

// maxRowsBehind ends the search at an excluded version that is this far behind. An older one matters only if
// the change that the file contains has itself been a return to earlier values.
const maxRowsBehind = 10_000

// Find returns the versions that f may come from, newest first. There is at least one. versions begins with
// the present version, and goes back in time.
func Find(f File, versions iter.Seq2[Version, error]) ([]Candidate, error) {
	var (
		found, claimed []Candidate
		witnesses      []witness
		last           = Candidate{isAllOwn: true}
	)
	for v, err := range versions {
		if err != nil {
			return nil, err
		}
		c := Candidate{Version: v, Behind: v.Step.Then(last.Behind), isAllOwn: last.isAllOwn && (v.IsOwn || len(v.Step) == 0)}
		c.IsPartial = v.IsPartial || last.IsPartial
		for i := range witnesses {
			witnesses[i].goBack(v.Step)
		}

		isExcluded := slices.ContainsFunc(witnesses, c.isExcludedBy)
		if !isExcluded && len(c.Behind)+len(v.Step) > 0 {
			w, err := f.examine(&c, &last)
			if err != nil {
				return nil, err
			}
			if w != nil {
				witnesses, isExcluded = append(witnesses, *w), c.isExcludedBy(*w)
			}
		}
		switch {
		case !isExcluded:
			found = append(found, c)
		case v.HasStamp && v.Standing >= HandedOut, v.Standing == Named:
			claimed = append(claimed, c)
		case f.MayAdopt && v.Standing > Saved && !v.IsImport && !slices.ContainsFunc(found, Candidate.isAround):
			edits, err := f.Edits(v.Step)
			if err != nil {
				return nil, err
			}
			later := last.Behind.ByKey()
			inForce := slices.DeleteFunc(slices.Clone(v.Step), func(c format.Change) bool { return overlaps(&c, later[string(c.Tuple)]) })
			if n := f.countUndone(inForce, inForce.Then(edits).ByKey()); n > 0 && (v.IsFix || 2*n >= len(v.Step)) {
				c.putsBack, c.putsBackStep = true, true
				found = append(found, c)
			}
		}
		if isExcluded && len(c.Behind) > maxRowsBehind {
			break
		}
		last = c
	}
	return narrow(found, claimed), nil
}

// A witness is the part of a step that the file contains. It excludes each older version that lacks it.
type witness struct {
	rows map[string]*format.Change // the part of the step that the file has, by key
	// gap leads from the version that is being examined to the one after the step, in these rows.
	gap      change.List
	isImport bool
	// isWeak is set if the file has only a part of the step, or only counters. That does not outweigh a name
	// or a stamp, unless the version after the step has it too.
	isWeak, isClaimed bool
}

// goBack moves on to the version before step.
func (w *witness) goBack(step change.List) {
	own := slices.DeleteFunc(slices.Clone(step), func(c format.Change) bool { return w.rows[string(c.Tuple)] == nil })
	w.gap = own.Then(w.gap)
}

func (c *Candidate) isExcludedBy(w witness) bool {
	if w.isImport && c.HasReturned || w.isWeak && c.isClaimed() && !w.isClaimed {
		return false
	}
	return slices.ContainsFunc(w.gap, func(differs format.Change) bool { return overlaps(w.rows[string(differs.Tuple)], &differs) })
}

// examine notes in c what the file puts back, and returns the rows of c's step that the file contains as a
// witness, unless they may agree by chance. newer is the version after that step.
func (f File) examine(c, newer *Candidate) (*witness, error) {
	edits, err := f.Edits(c.Behind)
	if err != nil {
		return nil, err
	}
	sinceOlder, sinceNewer := c.Behind.Then(edits).ByKey(), newer.Behind.Then(edits).ByKey()
	isPutBack := func(changed format.Change) bool { return f.putsBack(&changed, sinceOlder[string(changed.Tuple)]) }
	c.putsBack = slices.ContainsFunc(c.Behind, isPutBack)
	c.putsBackStep = c.putsBack && slices.ContainsFunc(c.Step, isPutBack)
	if n := f.countUndone(c.Behind, sinceOlder); f.asksAboutSaves && c.Standing == Saved && 2*n > len(c.Behind) {
		if rest := f.rest(); rest.IsOld || n+rest.Undone > 1 && (len(sinceOlder) > 0 || rest.HasEdits) {
			c.Standing = Unlikely
		}
	}

	// A change that has been undone since shows nothing: the file may be the one that has made it.
	behind := c.Behind.ByKey()
	shown := slices.DeleteFunc(slices.Clone(c.Step), func(changed format.Change) bool {
		return overlaps(&changed, sinceNewer[string(changed.Tuple)]) || behind[string(changed.Tuple)] == nil
	})
	isWhole := len(shown) == len(c.Step)
	if f.KeepsRows || !c.IsOwn { // two people often delete the same row, and a list lacks many
		shown = slices.DeleteFunc(shown, func(changed format.Change) bool { return changed.Removed })
	}
	telling := lists.Count(shown, f.changesMoreThanCounters)
	isOnlyCounts := telling == 0
	switch {
	case len(shown) == 0:
		return nil, nil
	case c.IsOwn: // nobody makes their own change again by chance
	case isOnlyCounts && !(f.TrustsCounters && isWhole), telling == 1 && c.putsBackStep:
		return nil, nil
	}
	return &witness{
		rows: shown.ByKey(), gap: shown, isImport: c.IsImport, isWeak: isOnlyCounts || !isWhole, isClaimed: newer.isClaimed(),
	}, nil
}

// overlaps reports whether an edit of a row, which may be nil, touches what another change has set. Filling
// the empty cells of a new row does not.
func overlaps(changed, edit *format.Change) bool {
	if edit == nil {
		return false
	}
	return edit.Added || edit.Removed ||
		slices.ContainsFunc(edit.Fields, func(f format.FieldChange) bool { return change.FieldIn(changed, f.Name) != nil })
}

// putsBack reports whether the file has a part of a row as it was before a change. edit leads from that older
// row to the file's, and is nil if they are equal.
func (f File) putsBack(changed, edit *format.Change) bool {
	switch {
	case changed.Removed:
		return edit == nil || !edit.Removed
	case changed.Added && edit == nil:
		return !f.KeepsRows
	case changed.Added: // another row under the same key
		return len(changed.Fields) > 1 && !slices.ContainsFunc(changed.Fields, func(cell format.FieldChange) bool {
			return isSameCell(&cell, change.FieldIn(edit, cell.Name))
		})
	case edit != nil && edit.Removed:
		return false
	}
	return slices.ContainsFunc(changed.Fields, func(cell format.FieldChange) bool { return change.FieldIn(edit, cell.Name) == nil })
}

// countUndone counts the changes of which the file has nothing. edits start from the version before them.
func (f File) countUndone(changes change.List, edits map[string]*format.Change) (n int) {
	for _, c := range changes {
		if edit := edits[string(c.Tuple)]; f.putsBack(&c, edit) && (c.Added || !overlaps(&c, edit)) {
			n++
		}
	}
	return n
}

func (f File) changesMoreThanCounters(c format.Change) bool {
	return c.Added || c.Removed || slices.ContainsFunc(c.Fields, func(cell format.FieldChange) bool { return !f.Counters.Columns[cell.Name] })
}

// narrow returns the candidates among the versions that the file's rows leave possible. claimed are the
// others that have its stamp or its name. If no better one is left, the newest of these stays in question:
// either the claim is outdated, or the rows agree by chance.
func narrow(found, claimed []Candidate) []Candidate {
	hasStamp := func(c Candidate) bool { return c.HasStamp && c.Standing >= HandedOut }
	isNamed := func(c Candidate) bool { return c.Standing == Named }
	if slices.ContainsFunc(found, hasStamp) {
		found, claimed = slices.DeleteFunc(found, func(c Candidate) bool { return !c.HasStamp }), nil
	}
	switch named := slices.IndexFunc(found, isNamed); {
	case named >= 0 && !slices.ContainsFunc(claimed, hasStamp):
		isOld := found[named].putsBack // otherwise it may as well be a newer file, such as a colleague's
		newer := slices.DeleteFunc(slices.Clone(found[:named]), func(c Candidate) bool { return isOld || c.ID == 0 || c.Standing < HandedOut })
		found = append(newer, slices.DeleteFunc(found[named:], func(c Candidate) bool { return !isNamed(c) && !c.putsBackStep })...)
	case len(claimed) > 0:
		c := claimed[max(slices.IndexFunc(claimed, hasStamp), 0)]
		c.putsBackStep = true // the answer "before" selects it
		found = append(found, c)
	}

	found = slices.DeleteFunc(found, func(c Candidate) bool { return !c.isPlausible() })
	if !slices.ContainsFunc(found, func(c Candidate) bool { return c.Standing > Saved && len(c.Behind) > 0 }) {
		found = slices.DeleteFunc(found, func(c Candidate) bool { return c.Standing == Saved })
	}
	return found
}

// isPlausible reports whether a version is known to be around, or the file puts back some of its values.
func (c *Candidate) isPlausible() bool {
	switch {
	case c.Standing >= HandedOut:
		return true
	case c.IsOwn:
		return c.putsBackStep
	}
	return c.putsBack
}
