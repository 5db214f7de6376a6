package worktree

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"aergo/format"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/table"
	"aergo/table/normalize"
)

// maxSteps is the number of writes that are remembered separately. Beyond that the oldest are merged, so that
// none is forgotten.
//
// A program that had a file open while aergo wrote it saves the old rows over the new ones. So each write is
// remembered as a step, back to the version that the user saved last, and a saved file is assumed to descend
// from the version that explains it best.
const maxSteps = 32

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
	if e.saved = len(last.saved) > 0; !e.saved {
		return nil
	}

	var all, unseen change.List
	best, d, chosen, add := 0, last, last, change.CountersOf(e.Table.Schema)
	for i, name := range w.Since {
		step, err := t.loadChanges(name, e)
		if err != nil {
			return err
		}
		all = step.Then(all)
		if d, err = last.before(all, ahead, d); err != nil {
			return err
		}
		shown, saved := e.File.Within(all), d.saved
		if score := d.weigh(shown, add); score > best {
			// One value that goes back, with no other edit, is what somebody meant: nobody saves for nothing.
			// Whoever has just saved a counter, though, saves the same number again.
			if f := onlyCell(saved); f != nil && len(shown.Then(saved)) == 0 && !(add.Columns[f.Name] && w.Open && i == len(w.Since)-1) {
				e.returned = change.CellOf(saved[0].Tuple, f.Name, f.After, f.Before)
				continue
			}
			best, unseen, chosen = score, all, d
		}
	}
	if unseen == nil {
		return nil
	}

	e.File, e.Changes = chosen.File, chosen.Changes
	m := change.Merge(e.File.Within(unseen.Then(chosen.saved)), unseen, add)
	e.unseen, e.disputed, e.returned = m.ForFile, m.Disputed, change.Cell{}
	e.Changes = e.File.Within(e.Changes.Then(m.ForFile))
	return nil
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

// onlyCell returns the change of a cell if there is no other change; else nil.
func onlyCell(all change.List) *format.FieldChange {
	if len(all) != 1 || all[0].Added || all[0].Removed || len(all[0].Fields) != 1 {
		return nil
	}
	return &all[0].Fields[0]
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
func (e *edits) overwritten() (cells change.Cells) {
	for _, c := range e.File.Within(e.unseen) {
		if c.Added || c.Removed {
			cells = append(cells, change.RowOf(c.Tuple, c.Added, "there"))
			continue
		}
		for _, f := range c.Fields {
			cells = append(cells, change.CellOf(c.Tuple, f.Name, f.Before, f.After))
		}
	}
	return cells
}

// recordStep records aergo's changes to a file, and the file's edits that its table lacks.
func (t *Tree) recordStep(w *fileState, e *edits, wrote, ahead change.List) (err error) {
	if e.saved { // nobody has an older version open any more
		w.Since, w.Was, w.Open = nil, nil, len(e.Changes)+len(e.unseen) > 0
	}
	if e.saved && len(e.dropped)+len(e.kept) == 0 {
		w.Wider = nil
	}
	if len(droppedIn(e.Copy)) > 0 && !t.Own {
		w.Wider = append([]widerCopy{{w.Copy, w.View}}, w.Wider[:min(len(w.Wider), maxPastCopies-1)]...)
	}
	w.Was = w.Was.Clone()
	for field, name := range change.NamesIn(e.Table.Schema) {
		if old := cmp.Or(w.Was[field], e.WasCalled[field], w.Columns[field]); old != "" && old != name && !t.Own {
			w.Was[field] = old
		}
	}
	if w.Ahead, err = t.storeChanges(ahead, e.Table.Schema); err != nil || len(wrote) == 0 {
		return err
	}
	if t.Own && len(w.Since) == 0 {
		return nil
	}
	name, err := t.storeChanges(wrote, e.Table.Schema)
	if err != nil {
		return err
	}

	w.Since = append([]string{name}, w.Since...)
	if t.Own { // whoever saves what they have dropped means to make it again, so it is no version of its own
		return t.mergeSteps(w, e, 0)
	}
	if len(w.Since) > maxSteps {
		return t.mergeSteps(w, e, maxSteps-1)
	}
	return nil
}

// mergeSteps merges step i with the step before it.
func (t *Tree) mergeSteps(w *fileState, e *edits, i int) error {
	later, err := t.loadChanges(w.Since[i], e)
	if err != nil {
		return err
	}
	earlier, err := t.loadChanges(w.Since[i+1], e)
	if err != nil {
		return err
	}
	name, err := t.storeChanges(earlier.Then(later), e.Table.Schema)
	w.Since = slices.DeleteFunc(slices.Replace(w.Since, i, i+2, name), func(s string) bool { return s == "" })
	return err
}

// storeChanges stores changes by field name, since those outlast column names. It returns the name of the
// content, which is empty for no changes.
func (t *Tree) storeChanges(all change.List, schema *table.Schema) (string, error) {
	if len(all) == 0 {
		return "", nil
	}
	data, err := json.Marshal(all.Named(change.NamesIn(schema).Reversed()))
	if err != nil {
		return "", err
	}
	return t.storeContent(data)
}

// loadChanges returns the changes that storeChanges stored, with the keys of the file if that has been read.
func (t *Tree) loadChanges(name string, e *edits) (all change.List, err error) {
	if name == "" {
		return nil, nil
	}
	data, err := t.loadContent(name)
	if err == nil {
		err = json.Unmarshal(data, &all)
	}
	if all = all.Named(change.NamesIn(e.Table.Schema)); e.File.Rows != nil {
		all = e.File.Keyed(all)
	}
	return all, err
}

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
	if back := e.overwritten(); len(back) > 0 {
		notes = append(notes, fmt.Sprintf("it was saved over newer rows, and the table keeps %d of its cells and rows: %s; to change them, edit again and use aergo add --as-is", len(back), back[0]))
	} else if c := e.returned; c.Field != "" {
		notes = append(notes, fmt.Sprintf("%s %s goes back from %q to %q", c.Key, c.Field, c.Table, c.File))
	}
	for _, name := range slices.Sorted(maps.Values(e.dropped)) {
		notes = append(notes, fmt.Sprintf("it was saved with column %s, which stays dropped; to have it back, add it again and use aergo add --as-is", name))
	}
	return notes
}
