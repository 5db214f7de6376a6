package importer

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/format/formats"
	"aergo/format/frame"
	"aergo/format/roworder"
	"aergo/format/spelling"
	"aergo/ops/importer/change"
	"aergo/table"
)

// Adoption says which parts of a file follow the shared ones even where those are empty. It is zero for a
// file that was added before layouts were shared, which keeps its own until one is stored.
type Adoption struct {
	Order    bool `json:"order,omitempty"`
	Spelling bool `json:"spelling,omitempty"`
	// Frame is about the footer or the envelope, which a file keeps until it has shared them.
	Frame bool `json:"frame,omitempty"`
}

// HasFrame reports whether a file with the frame own follows the shared one: it has nothing to lose by that.
func (a Adoption) HasFrame(own, shared frame.Frame) bool {
	own = own.WithoutTitle()
	return a.Frame || len(own) == 0 || len(frame.Changed(own, shared.WithoutTitle())) == 0
}

// ArrangeRequest says what a file is to get besides the shared order and spelling.
type ArrangeRequest struct {
	Schema   *table.Schema
	Adoption Adoption
	// Columns has the fields in their shared order, or is nil. A file in a spelling of its own gets that
	// order only with IsNewForm.
	Columns   []string
	IsNewForm bool
	Frame     frame.Frame // the shared one
	KeepTitle bool        // no title is shared, not even an empty one
	// Changes is not nil if the file had all of this before aergo changed these rows.
	Changes change.List
}

// Arrangement is a file in the shared layout.
type Arrangement struct {
	Data     []byte
	Reading  ReadSettings
	Order    []int // of the rows, by their numbers in the earlier version
	Adoption Adoption
	// Before and After are the frames that the file had and has.
	Before, After frame.Frame
}

// Arrange returns a version of the file in the shared layout.
func (l *Layout) Arrange(ctx context.Context, f File, req ArrangeRequest) (Arrangement, error) {
	patches, s, err := l.load(ctx)
	if err != nil {
		return Arrangement{}, err
	}
	order, marks := f.Rows.InputOrder(), f.marks()
	out := Arrangement{Data: f.Data, Reading: f.Reading, Order: order, Adoption: req.Adoption}
	out.Adoption.Order = req.Adoption.Order || slices.IsSorted(order)
	added, _, removed := req.Changes.Count()
	hasSameRows := req.Changes != nil && added+removed == 0
	if f.IsExcerpt() {
		if req.Changes == nil || !req.Adoption.Spelling || !req.Adoption.Frame {
			return out, ErrExcerpt
		}
		if err := cmp.Or(f.checkCovers(req.Changes), f.checkOrder(patches, req.Adoption, hasSameRows)); err != nil {
			return out, err
		}
	}
	switch {
	case hasSameRows, len(patches) == 0 && slices.IsSorted(order):
	case out.Adoption.Order, slices.ContainsFunc(patches, roworder.Patch.IsSort):
		out.Order = roworder.Arrange(marks(), patches)
	}

	d, err := f.document(req.Schema, marks)
	if err != nil {
		return out, err
	}
	if d != nil {
		to := spelling.Target{Order: out.Order, Columns: req.Columns}
		// The text between two rows is noted with the first, and so is not in place once rows come or go.
		if hasSameRows || req.Changes != nil && !s.HasRowNotes() {
			to.Rows = f.rowsIn(req.Changes)
		}
		if isDone, err := out.render(f, d, s, to, req); isDone || err != nil {
			return out, err
		}
	}
	if !slices.Equal(out.Order, order) {
		out.Data, err = formats.Reorder(f.Format, f.Data, f.Rows, out.Order, f.Options)
	}
	return out, err
}

// render gives a file the shared frame and spelling, and reports whether it has. A file that keeps its own
// spelling is rendered only to get another frame or another order of columns.
func (a *Arrangement) render(f File, d spelling.Document, s *spelling.Spelling, to spelling.Target, req ArrangeRequest) (bool, error) {
	a.Before = d.Frame()
	a.Adoption.Frame = a.Adoption.HasFrame(a.Before, req.Frame)
	a.After = maps.Clone(req.Frame)
	if !a.Adoption.Frame {
		a.After = a.Before.WithoutTitle()
		a.After.Set(frame.Title, req.Frame[frame.Title])
	}
	if req.KeepTitle {
		a.After.Set(frame.Title, a.Before[frame.Title])
	}
	to.Frame = a.After

	reading := f.sharedSettings(req.Schema)
	switch {
	case a.Adoption.Frame && (a.Adoption.Spelling || !s.IsEmpty()):
		if !a.Adoption.Spelling {
			to.Rows = nil
		}
		a.Adoption.Spelling, reading = true, sharedSettings{}
		s.Load(readingNote, &reading)
	case !req.IsNewForm && len(frame.Changed(a.Before, a.After)) == 0:
		a.Adoption.Spelling = a.Adoption.Frame && req.Changes == nil && f.isPlain(d, nil)
		return false, nil
	default:
		s, to.Rows = spelling.New(), nil
		if !req.IsNewForm {
			to.Columns = nil
		}
		if err := spelling.Learn(s, d); err != nil {
			return false, err
		}
	}

	text, err := d.Render(s, to)
	a.Data, a.Reading = text.Data, f.readingOf(text, reading, req.Schema)
	return true, err
}

// rowsIn returns the rows of the file that some changes name, or all if one of them is not found.
func (f File) rowsIn(changes change.List) spelling.RowSet {
	rows := make(spelling.RowSet, f.Rows.Len())
	for _, c := range f.Keyed(changes) {
		i, found := f.Rows.Find(c.Tuple)
		if found {
			rows[i] = true
		} else if !c.Removed {
			return nil
		}
	}
	return rows
}

// readingOf returns the settings with which a rendered version of the file is read.
func (f File) readingOf(text spelling.Text, shared sharedSettings, schema *table.Schema) ReadSettings {
	r := f.Reading.Renamed(nil)
	r.Encoding, r.Delimiter, r.Decimal, r.Sheet = shared.Encoding, shared.Delimiter, shared.Decimal, shared.Sheet
	r.Below = text.Below
	if shared.HasHeaderRow || r.HeaderRow > 0 {
		r.HeaderRow = text.Above + 1
	}
	for name, field := range f.fields(schema) {
		if layout, found := shared.Layouts[field]; found {
			r.Layouts[name] = layout
		}
	}
	return r
}
