package worktree

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/docversion"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/table/normalize"
)

// A program that had a file open while aergo wrote it saves the old rows over the new ones. So each write is
// remembered as a step (steps.go), and the edits of a saved file count from the version that it descends
// from.
//
// A workbook names that version. Of other files only the rows tell, and they may allow two readings. Say
// aergo has replaced 100 with a colleague's 97, and the file is saved with 95. The user has sold either 2 or
// 5, and neither number is chosen silently (doubts.go). Where the rows point to an older version, a note
// names the values that the file gets back.

// What one cell or row that aergo has written says about a saved file.
const (
	unseenWeight = 2 // it is as it was before, though people do go back
	seenWeight   = 3 // it is as aergo wrote it, though two people may make one edit
	countWeight  = 1 // so is a counter, of which two people often take as many
)

// findAncestor finds the version that an edited file descends from, and removes aergo's later writes from its
// edits.
func (t *Tree) findAncestor(w *fileState, e *edits) error {
	ahead, err := t.loadChanges(w.Ahead, e)
	if err == nil {
		err = e.MatchWith(ahead)
	}
	if err != nil {
		return err
	}
	last := descentOf(*e, ahead)
	e.saved = len(last.saved) > 0
	if !e.saved && !e.lacksVersion() {
		return nil
	}
	steps := make([]step, len(w.Since))
	for i, name := range w.Since {
		if steps[i], err = t.loadStep(name, e); err != nil {
			return err
		}
	}

	version := w.firstVersion(e.version())
	if version != "" && version == w.firstVersion(docversion.Read(e.Copy.Data)) {
		return nil
	}
	named := slices.IndexFunc(steps, func(s step) bool { return version != "" && w.firstVersion(s.From) == version })
	first, equal := e.findEqualCount(steps, last.saved)
	if first >= 0 {
		named, e.saved = first, true
	}
	if !e.saved {
		return nil
	}
	found, err := e.chooseAncestor(w, steps, named, last, ahead)
	if err != nil {
		return err
	}

	e.File, e.Changes = found.File, found.Changes
	own := e.File.Within(found.unseen.Then(found.saved))
	if found.missed > 0 {
		m := change.Merge(own, found.unseen, change.CountersOf(e.Table.Schema))
		e.unseen, e.disputed = m.ForFile, equal.With(m.Disputed)
		e.Changes = e.File.Within(e.Changes.Then(m.ForFile))
	}
	if named < 0 {
		e.findDoubts(steps[found.missed:], own, found.unseen, t.Unattended)
	}
	return nil
}

// ancestor is a version that a file may descend from, and how the file reads then.
type ancestor struct {
	descent
	missed int         // steps that came after it
	unseen change.List // their changes
}

// chooseAncestor returns the version before the named step or, if named is -1, the version that explains the
// file's rows best. last is how the file reads if it descends from the newest version.
func (e *edits) chooseAncestor(w *fileState, steps []step, named int, last descent, ahead change.List) (best ancestor, err error) {
	best.descent = last
	next, most, add := best, 0, change.CountersOf(e.Table.Schema)
	for i, s := range steps {
		if s.IsBlind { // the version before it is unknown, so findDoubts looks at it
			break
		}
		next.missed, next.unseen = i+1, s.Changes.Then(next.unseen)
		if next.descent, err = last.before(next.unseen, ahead, next.descent); err != nil || i == named {
			return next, err
		}
		shown := e.File.Within(next.unseen)
		score := next.weigh(shown, add)
		if score <= most {
			continue
		}
		// A file in which one value goes back, and nothing else differs, may well be meant so: findDoubts
		// looks at it. Whoever has just saved a counter, though, saves the same number again.
		f := onlyCell(next.saved)
		if f != nil && len(shown.Then(next.saved)) == 0 && !(add.Columns[f.Name] && w.Open && i == len(steps)-1) {
			continue
		}
		best, most = next, score
	}
	return best, nil
}

// onlyCell returns the change of a cell if there is no other change; else nil.
func onlyCell(all change.List) *format.FieldChange {
	if len(all) != 1 || all[0].Added || all[0].Removed || len(all[0].Fields) != 1 {
		return nil
	}
	return &all[0].Fields[0]
}

// findDropped takes the columns out of a file's edits that it has from a version before they were dropped.
// One in which somebody has edited a cell stays, as a new column.
func (t *Tree) findDropped(name string, w *fileState, e *edits) error {
	e.dropped = change.Names{}
	for i := 0; i < len(w.Wider) && len(e.Fresh) > 0; i++ {
		v := w.Wider[i]
		data, err := t.loadContent(v.Copy)
		if err != nil {
			return err
		}
		v.Reading.Known = e.Copy.Reading.Known
		then, err := v.ReadOwn(e.Table, data)
		if err != nil { // as when the table has got another key since: then the version tells nothing
			continue
		}
		since, err := importer.Between(then, e.File)
		if err != nil {
			return err
		}

		fresh := len(e.Fresh)
		for _, column := range droppedIn(then) {
			isEdit := func(c format.Change) bool { return !c.Removed && change.FieldIn(&c, column) != nil }
			if at := slices.Index(e.Fresh, column); at >= 0 && !slices.ContainsFunc(since, isEdit) {
				e.dropped[v.Columns.Reversed()[column]], e.Fresh = column, slices.Delete(e.Fresh, at, at+1)
				delete(e.File.Names, column)
				e.Changes = e.Changes.Where(func(_ *format.Change, f *format.FieldChange) bool { return f.Name != column })
			}
			e.keepEdited(column)
		}
		if len(e.Fresh) < fresh { // then it has the form of that version, too
			if err := e.compareForms(name, w, then); err != nil {
				return err
			}
		}
	}
	return nil
}

// droppedIn returns the columns of a file that its table has dropped.
func droppedIn(file importer.File) (names []string) {
	for _, k := range file.Rows.Columns() {
		if !k.Key && file.Names[k.Name] == "" {
			names = append(names, k.Name)
		}
	}
	return names
}

// weigh returns more than 0 if a file was more likely saved without some of aergo's changes than with them.
// saved is how it differs from what aergo wrote last.
func weigh(written change.List, saved map[string]*format.Change, add change.Counters) (score int) {
	for i := range written {
		c, now := &written[i], saved[string(written[i].Tuple)]
		switch {
		case now != nil && (c.Added && now.Removed || c.Removed && now.Added):
			score += unseenWeight
		case c.Added || c.Removed:
			score -= seenWeight
		default:
			for _, f := range c.Fields {
				switch own := change.FieldIn(now, f.Name); {
				case now != nil && now.Removed: // which says nothing of its cells
				case own == nil && add.Columns[f.Name]:
					score -= countWeight
				case own == nil:
					score -= seenWeight
				case normalize.SamePlain(own.After, f.Before):
					score += unseenWeight
				}
			}
		}
	}
	return score
}

// overwritten returns the cells and rows that a file lacks because it was saved over them.
func (e *edits) overwritten() change.Cells { return editedCells(e.File.Within(e.unseen).Inverse()) }

// descent is how a file reads if it descends from a certain version. Where it shows no key, that decides
// which rows it has.
type descent struct {
	edits
	saved  change.List // since aergo wrote the file last
	byKey  map[string]*format.Change
	undone change.List // what aergo has written and the file's rows are matched without
	doubts int         // rows that aergo has added, and in whose stead the file has similar ones
}

func descentOf(e edits, ahead change.List) descent {
	saved := ahead.Inverse().Then(e.Changes)
	return descent{edits: e, saved: saved, byKey: saved.ByKey()}
}

// before returns how the file that reads as d does so if it was saved without what aergo has written. That is
// often as for the next later version.
func (d descent) before(written, ahead change.List, later descent) (descent, error) {
	if !d.File.HidesKey() {
		return d, nil
	}
	doubts := 0
	undone := slices.DeleteFunc(slices.Clone(written), func(c format.Change) bool {
		now := d.byKey[string(c.Tuple)]
		// A row that still has all that aergo wrote is that row, also if its empty cells are filled.
		isThere := now == nil || !slices.ContainsFunc(now.Fields, func(f format.FieldChange) bool { return f.Before != nil })
		if c.Added && !isThere && !now.Removed {
			doubts++
		}
		return isThere && !c.Removed
	}).Inverse()
	if reflect.DeepEqual(undone, later.undone) {
		return later, nil
	}

	e := d.edits
	err := e.MatchWith(ahead.Then(undone))
	out := descentOf(e, ahead)
	out.undone, out.doubts = undone, doubts
	return out, err
}

// weigh is like the function weigh, for a descent. A similar row may be an edit of one that aergo has added,
// or the user's own. It counts only if nothing speaks against keeping both.
func (d descent) weigh(written change.List, add change.Counters) int {
	score := weigh(written, d.byKey, add) - d.doubts*unseenWeight
	if score >= 0 {
		score += d.doubts
	}
	return score
}

// misses reports whether the file lacks a column since it was saved over it.
func (e *edits) misses(column string) bool {
	return len(e.unseen) > 0 && e.File.Names.Reversed()[column] == "" &&
		slices.ContainsFunc(e.unseen, func(c format.Change) bool { return change.FieldIn(&c, column) != nil })
}

// noteOnVersion says which version the file was taken to descend from, where there was a choice.
func (e *edits) noteOnVersion() (notes []string) {
	if back, more := e.overwritten().FirstFew(); len(back) > 0 {
		named := make([]string, len(back))
		for i, c := range back {
			named[i] = c.String()
		}
		notes = append(notes, fmt.Sprintf("it was saved over newer rows, so the table keeps its own values for %d of the cells and rows: %s; "+
			"to change them, edit again and run aergo add --as-is", len(back)+more, strings.Join(named, "; ")))
	}
	some, more := e.replaced.FirstFew()
	for _, c := range some {
		notes = append(notes, fmt.Sprintf("%s; the file's value wins, so check it if the file was open when the table changed", c))
	}
	if more > 0 {
		notes = append(notes, fmt.Sprintf("the file overwrites %d more cells that others have changed", more))
	}
	if c := e.returned; c.Field != "" {
		notes = append(notes, fmt.Sprintf("%s %s changes back from %q to %q", c.Key, c.Field, c.Table, c.File))
	}
	for _, name := range slices.Sorted(maps.Values(e.dropped)) {
		notes = append(notes, fmt.Sprintf("ignored column %s, which was dropped from the table; to restore it, add it again and run aergo add --as-is", name))
	}
	return notes
}
