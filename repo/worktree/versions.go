package worktree

import (
	"cmp"
	"encoding/json"
	"slices"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/spelling"
)

// A program that had a file open while aergo wrote it saves the old rows over the new ones. So each write is
// remembered as a step, back to the version that somebody saved last, and a saved file is taken to descend
// from the version that explains it best.

// keptSteps is how many writes are told apart. Beyond that the oldest become one, so that none is forgotten.
const keptSteps = 32

// What one cell or row that aergo has written says about a saved file.
const (
	unseenWeight = 2 // it is as it was before, though people do go back
	seenWeight   = 3 // it is as aergo wrote it, though two people may make one edit
	countWeight  = 1 // so is a counter, of which two people often take as many
)

// descend finds the version that an edited file descends from, and takes what aergo has written since out
// of its edits.
func (t *Tree) descend(w *written, e *edits) error {
	ahead, err := t.list(w.Ahead, e)
	if err == nil {
		err = e.matchWith(ahead)
	}
	if err != nil {
		return err
	}
	last := descentOf(*e, ahead)
	if e.saved = len(last.saved) > 0; !e.saved {
		return nil
	}

	var all, unseen changes
	best, d, chosen, add := 0, last, last, countersOf(e.schema)
	for i, name := range w.Since {
		step, err := t.list(name, e)
		if err != nil {
			return err
		}
		all = step.then(all)
		if d, err = last.before(all, ahead, d); err != nil {
			return err
		}
		shown, saved := e.file.within(all), d.saved
		if score := d.weigh(shown, add); score > best {
			// One value that goes back, with no other edit, is what somebody meant: nobody saves for nothing.
			// Who has just saved a counter, though, saves the same number again.
			if f := onlyCell(saved); f != nil && len(shown.then(saved)) == 0 && !(add.columns[f.Name] && w.Open && i == len(w.Since)-1) {
				e.returned = cellOf(saved[0].Tuple, f.Name, f.After, f.Before)
				continue
			}
			best, unseen, chosen = score, all, d
		}
	}
	if unseen == nil {
		return nil
	}

	e.file, e.changes = chosen.file, chosen.changes
	m := merge(e.file.within(unseen.then(chosen.saved)), unseen, add)
	e.unseen, e.disputed, e.returned = m.forFile, m.disputed, Cell{}
	e.changes = e.file.within(e.changes.then(m.forFile))
	return nil
}

// onlyCell returns the change of a cell if there is no other change; else nil.
func onlyCell(all changes) *format.FieldChange {
	if len(all) != 1 || all[0].Added || all[0].Removed || len(all[0].Fields) != 1 {
		return nil
	}
	return &all[0].Fields[0]
}

// weigh returns more than 0 if a file was more likely saved without some of aergo's changes than with them.
// saved is how it differs from what aergo wrote last.
func weigh(written changes, saved map[string]*format.Change, add counters) (score int) {
	for i := range written {
		c, now := &written[i], saved[string(written[i].Tuple)]
		switch {
		case now != nil && (c.Added && now.Removed || c.Removed && now.Added):
			score += unseenWeight
		case c.Added || c.Removed:
			score -= seenWeight
		default:
			for _, f := range c.Fields {
				switch own := fieldIn(now, f.Name); {
				case now != nil && now.Removed: // which says nothing of its cells
				case own == nil && add.columns[f.Name]:
					score -= countWeight
				case own == nil:
					score -= seenWeight
				case spelling.SamePlain(own.After, f.Before):
					score += unseenWeight
				}
			}
		}
	}
	return score
}

// back returns the cells and rows that a file lacks since it was saved over them.
func (e *edits) back() (cells []Cell) {
	for _, c := range e.file.within(e.unseen) {
		if c.Added || c.Removed {
			cells = append(cells, rowOf(c.Tuple, c.Added, "there"))
			continue
		}
		for _, f := range c.Fields {
			cells = append(cells, cellOf(c.Tuple, f.Name, f.Before, f.After))
		}
	}
	return cells
}

// step remembers what aergo has changed in a file, and the edits that it holds besides what its table has.
func (t *Tree) step(w *written, e *edits, wrote, ahead changes) (err error) {
	if e.saved { // nobody has an older version open any more
		w.Since, w.Was, w.Open = nil, nil, len(e.changes)+len(e.unseen) > 0
	}
	w.Was = cloned(w.Was)
	for field, name := range namesIn(e.schema) {
		if old := cmp.Or(w.Was[field], e.wasCalled[field], w.Columns[field]); old != "" && old != name && !t.Own {
			w.Was[field] = old
		}
	}
	if w.Ahead, err = t.keepList(ahead, e.schema); err != nil || len(wrote) == 0 {
		return err
	}
	if t.Own && len(w.Since) == 0 {
		return nil
	}
	name, err := t.keepList(wrote, e.schema)
	if err != nil {
		return err
	}

	w.Since = append([]string{name}, w.Since...)
	if t.Own { // who saves what he has dropped means to make it again, so it is no version of its own
		return t.fold(w, e, 0)
	}
	if len(w.Since) > keptSteps {
		return t.fold(w, e, keptSteps-1)
	}
	return nil
}

// fold makes one step of step i and the one before it.
func (t *Tree) fold(w *written, e *edits, i int) error {
	later, err := t.list(w.Since[i], e)
	if err != nil {
		return err
	}
	earlier, err := t.list(w.Since[i+1], e)
	if err != nil {
		return err
	}
	name, err := t.keepList(earlier.then(later), e.schema)
	w.Since = slices.DeleteFunc(slices.Replace(w.Since, i, i+2, name), func(s string) bool { return s == "" })
	return err
}

// keepList stores changes by the names of fields, which outlast those of columns. The name of none is empty.
func (t *Tree) keepList(all changes, schema *table.Schema) (string, error) {
	if len(all) == 0 {
		return "", nil
	}
	data, err := json.Marshal(all.named(reversed(namesIn(schema))))
	if err != nil {
		return "", err
	}
	return t.keep(data)
}

// list returns what keepList has stored, with the keys of the file if that has been read.
func (t *Tree) list(name string, e *edits) (all changes, err error) {
	if name == "" {
		return nil, nil
	}
	data, err := t.kept(name)
	if err == nil {
		err = json.Unmarshal(data, &all)
	}
	if all = all.named(namesIn(e.schema)); e.file.rows != nil {
		all = e.file.keyed(all)
	}
	return all, err
}
