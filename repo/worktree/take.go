package worktree

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/contract/table"
	"aergo/contract/table/spelling"
	"aergo/repo"
	"aergo/repo/imports"
)

// Request says how a file is taken in.
type Request struct {
	Table string   // for a file that is not tied yet; empty for one of the file's name
	Key   []string // columns of the key of a table that is not there yet; none to find it
	// Reading is what the file does not show; nil for what was said last.
	Reading *Reading
	// AsIs lets the file win: old values overwrite newer ones, and missing rows are deleted.
	AsIs bool
	// Form says whose form a working file is to have; empty for that of whoever has changed it.
	Form Side
	// Unasked says that nobody has named the file: then disputed cells are refused, and not decided by it.
	Unasked bool
	// Drops says that what becomes pending is to be dropped. What is in dispute does not: an undo would decide it.
	Drops bool
}

// Taken says what became of a file's edits.
type Taken struct {
	Path         string        `json:"file"`
	Table        string        `json:"table"`
	Made         bool          `json:"made"` // the table is new
	Tied         bool          `json:"tied"` // the file is a working file since now
	Added        uint64        `json:"added"`
	Changed      uint64        `json:"changed"`
	Removed      uint64        `json:"removed"`
	Transactions uint64        `json:"transactions"`
	Key          []string      `json:"key,omitempty"`       // of a table that is new
	KeyFound     bool          `json:"key_found,omitempty"` // nobody has stated it
	MayCount     []string      `json:"may_count,omitempty"` // columns of a new table that seem to be counters
	Notes        []string      `json:"notes,omitempty"`     // what people should know of how the file was read
	Grown        []Grown       `json:"grown,omitempty"`
	Renamed      []Renamed     `json:"renamed,omitempty"`
	Form         bool          `json:"form,omitempty"` // others get the file's new form
	FormDropped  bool          `json:"-"`              // the file loses a change of its form
	Counters     table.Tallies `json:"-"`              // what has become of the edits of counters
	Dropped      int           `json:"-"`              // edits in dispute that the file loses
}

// Grown is a column that has got another type, since a value of the file did not fit.
type Grown struct {
	Table  string `json:"table"`
	Column string `json:"column"`
	From   string `json:"from"`
	To     string `json:"to"`
}

// ReadError says that a file does not fit its table.
type ReadError struct {
	Path, Table string
	Err         error
}

func (e *ReadError) Error() string { return e.Path + ": " + e.Err.Error() }

// Unwrap returns what is wrong.
func (e *ReadError) Unwrap() error { return e.Err }

// plan is what taking a file in will do.
type plan struct {
	Taken
	written      *written // nil for a file that is not tied yet
	edits        *edits   // nil if there is nothing to remember
	then         written  // what is to be remembered
	after        uint64   // the last operation that the edits were merged with
	isBehind     bool     // the table is to have more than the file
	formSide     Side     // whose form the file has from now on; empty if nothing happens to it
	transactions [][]table.Spec
}

// Take makes pending transactions of what somebody has edited in files: of all, or of none if one cannot be
// taken in. A file that is not tied to a table becomes a working file; a table that is not there yet is made
// of it.
func (t *Tree) Take(ctx context.Context, names []string, req Request) ([]Taken, error) {
	for _, name := range names {
		if err := t.mayTie(name); err != nil {
			return nil, err
		}
	}
	release, err := t.acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	ties, err := t.ties(ctx)
	if err != nil {
		return nil, err
	}
	var plans []plan
	var transactions [][]table.Spec
	for _, name := range names {
		p := plan{Taken: Taken{Path: name, Table: ties[name], Tied: ties[name] == ""}}
		if !p.Tied {
			if p.Tied, err = t.isDropped(ctx, p.Table); err != nil { // then its file makes it anew
				return nil, err
			}
		}
		if p.Tied {
			if len(names) > 1 { // look before anything is changed
				err = t.tie(ctx, &p, req, true)
			}
		} else {
			err = t.plan(ctx, &p, req)
		}
		if err != nil {
			return nil, err
		}
		plans, transactions = append(plans, p), append(transactions, p.transactions...)
	}
	if err := t.apply(ctx, plans, transactions); err != nil {
		return nil, err
	}
	var out []Taken
	for i := range plans {
		p := &plans[i]
		switch {
		case p.Tied:
			p.Taken = Taken{Path: p.Path, Tied: true}
			err = t.tie(ctx, p, req, false)
		case p.edits != nil:
			err = t.tookEdits(ctx, p)
		}
		if err == nil {
			err = t.tookForm(ctx, p)
		}
		if err == nil && !p.Made && req.Reading != nil && req.Reading.Order != "" {
			err = errors.Join(t.tookDates(ctx, p, req.Reading.Order), t.save())
		}
		if err != nil {
			return out, err
		}
		out = append(out, p.Taken)
	}
	return out, t.save()
}

// addVerb is what the operation log calls the taking in of edits.
const addVerb = "add"

// apply makes the transactions of all plans pending.
func (t *Tree) apply(ctx context.Context, plans []plan, transactions [][]table.Spec) error {
	if len(transactions) == 0 {
		return nil
	}
	for i := range plans {
		if p := &plans[i]; p.edits != nil {
			err := t.remember(&p.then, p.edits.file)
			if err == nil {
				err = t.intend(p.written, p.edits, p.then, p.edits.file.data, intent{After: p.after})
			}
			if err != nil {
				return err
			}
		}
	}
	done, err := t.door.Apply(ctx, addVerb, transactions)
	for i := range plans {
		plans[i].note(done)
	}
	return err
}

// note says which columns of the table have got another type, and what has become of its counters.
func (out *Taken) note(done repo.Prepared) {
	out.Counters = slices.DeleteFunc(slices.Clone(done.Counters), func(c table.Tally) bool { return c.Table != out.Table })
	for _, g := range done.Grown {
		if g.Table == out.Table {
			out.Grown = append(out.Grown, Grown{g.Table, g.Column, g.From.String(), g.To.String()})
		}
	}
}

// plan finds what is to be taken in of a working file. It changes no file that is there.
func (t *Tree) plan(ctx context.Context, p *plan, req Request) error {
	if req.Table != "" && req.Table != p.Table {
		return fmt.Errorf("%s: %w: it shows table %s", p.Path, ErrPath, p.Table)
	}
	if err := t.hasKey(ctx, p.Table, req.Key); err != nil {
		return fmt.Errorf("%s: %w", p.Path, err)
	}
	if t.record.Files[p.Path] == nil && req.AsIs {
		if err := t.adopt(ctx, p.Path, p.Table); err != nil {
			return err
		}
	}
	if w := t.record.Files[p.Path]; w != nil && req.Reading != nil {
		layouts := w.Reading.Layouts
		w.Reading = req.Reading.of(p.Path)
		w.Reading.Layouts = layouts
		delete(t.found, p.Path)
		data, err := t.read(p.Path)
		if err == nil {
			err = w.Reading.settle(data)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", p.Path, err)
		}
	}
	if _, err := t.stat(p.Path); err != nil || t.record.Files[p.Path] == nil {
		if _, err := t.write(ctx, p.Path, p.Table); err != nil {
			return fmt.Errorf("%s: %w", p.Path, err)
		}
	}
	p.written = t.record.Files[p.Path]
	err := t.find(ctx, p, req)
	if saved := t.save(); saved != nil { // which remembers what was asked, too
		return saved
	}
	return err
}

// DisputeError names cells that have changed in a file and in its table. It matches ErrDisputed.
type DisputeError struct {
	Path  string
	Cells []Cell
}

func (e *DisputeError) Error() string {
	const most = 10
	var cells []string
	for _, c := range e.Cells[:min(len(e.Cells), most)] {
		cells = append(cells, c.String())
	}
	if more := len(e.Cells) - most; more > 0 {
		cells = append(cells, fmt.Sprintf("and %d more", more))
	}
	return fmt.Sprintf("%s: %v: %s", e.Path, ErrDisputed, strings.Join(cells, "; "))
}

// Is makes errors.Is(err, ErrDisputed) true.
func (e *DisputeError) Is(target error) bool { return target == ErrDisputed }

// byPlace returns cells by their keys and fields.
func byPlace(cells []Cell) map[[2]string]*Cell {
	at := make(map[[2]string]*Cell, len(cells))
	for i := range cells {
		at[cells[i].place()] = &cells[i]
	}
	return at
}

// withDisputes returns disputes with later ones, which replace those of the same cells.
func withDisputes(all, later []Cell) []Cell {
	at := byPlace(later)
	return append(slices.DeleteFunc(slices.Clone(all), func(c Cell) bool { return at[c.place()] != nil }), later...)
}

// find makes transactions of a working file's edits, unless there is something to ask first.
func (t *Tree) find(ctx context.Context, p *plan, req Request) error {
	w := p.written
	e, err := t.edits(ctx, p.Path)
	if req.AsIs && err == nil {
		e, err = t.compare(ctx, p.Path, true, req.Drops)
	}
	switch {
	case err != nil:
		return err
	case e.fault != nil:
		return &ReadError{p.Path, p.Table, e.fault}
	case len(e.changes)+len(e.fresh)+len(e.renamed)+len(e.unseen) == 0 && !e.hasNewForm && !e.hasOldForm:
		w.Disputed = nil
		return t.planForm(ctx, p, e, req)
	}
	if err := e.question(); err != nil && !req.AsIs {
		// The answer may be to take the file as it is, which is not to be said of keys that have lost their
		// zeros.
		w.Reading.Dates = e.file.reading.Dates
		return fmt.Errorf("%s: %w", p.Path, err)
	}

	m, at, err := t.mergeWithTable(ctx, w, e, countersOf(e.schema))
	if err != nil {
		return err
	}
	// Who names a file decides for it, once he has been told what the table has.
	told := byPlace(w.Disputed)
	untold := slices.ContainsFunc(m.disputed, func(c Cell) bool { return told[c.place()] == nil || told[c.place()].Table != c.Table })
	w.Disputed = withDisputes(w.Disputed, m.disputed)
	if req.Drops {
		p.Dropped, m.forTable = len(w.Disputed), m.forTable.without(w.Disputed)
	} else if untold || req.Unasked && len(w.Disputed) > 0 {
		return &DisputeError{Path: p.Path, Cells: w.Disputed}
	}

	if p.transactions, err = e.transactions(p.Table, m.forTable); err != nil {
		return err
	}
	for _, k := range e.grownKeys() {
		before, _ := e.schema.Column(k.Name)
		p.Grown = append(p.Grown, Grown{p.Table, k.Name, before.Type.String(), k.Type.String()})
	}
	p.Added, p.Changed, p.Removed = e.count(m.forTable)
	p.Notes, p.Renamed, p.Transactions = e.allNotes(), e.renamed, uint64(len(p.transactions))
	p.edits, p.isBehind = e, len(m.forFile)+len(e.unseen)+p.Dropped > 0
	if err := t.planForm(ctx, p, e, req); err != nil {
		return err
	}

	p.then, p.after = *w, at.Operation
	p.then.Reading, p.then.Disputed, p.then.Ahead = e.file.reading, nil, ""
	if e.saved {
		p.then.Since, p.then.Was, p.then.Open = nil, nil, p.isBehind
	}
	return nil
}

// question returns what has to be asked before edits are taken in; nil if there is nothing.
func (e *edits) question() error {
	var removed [][]byte
	for i := range e.changes {
		if e.changes[i].Removed {
			removed = append(removed, e.changes[i].Tuple)
		}
	}
	isNew := func(tuple []byte) bool { return e.file.hasRow(tuple) && !e.copy.hasRow(tuple) }
	if lost := spelling.FindLostZeros(1, slices.Values(removed), e.copy.hasRow, isNew); lost != nil {
		return imports.ZerosError(lost)
	}
	if gone, had := len(removed), e.copy.rows.Len(); gone > max(had-gone, 1) || gone > 0 && isBlank(e.file.data) {
		return fmt.Errorf("%w: %d of %d are gone", ErrMostRows, gone, had)
	}
	return nil
}

// mergeWithTable merges the edits of a file with what its table has changed since the copy.
func (t *Tree) mergeWithTable(ctx context.Context, w *written, e *edits, add counters) (m merged, at place, err error) {
	if at, err = t.place(ctx); err != nil {
		return m, at, err
	}
	current, err := t.isCurrent(ctx, w.Shows, at)
	var theirs changes
	if err == nil && !current {
		since, known, _ := t.changedSince(ctx, w) // else all rows tell
		theirs, err = t.theirs(ctx, w.Table, e.copy, columnsOf(e.copy, e.file), since, known && len(e.file.without(e.copy)) == 0)
	}
	m = merge(e.changes, theirs, add)
	m.disputed = withDisputes(e.disputed, m.disputed)
	return m, at, err
}

// tookEdits remembers that a table has the edits of its file.
func (t *Tree) tookEdits(ctx context.Context, p *plan) error {
	w, e := p.written, p.edits
	*w = p.then
	schema, err := t.schemaAt(ctx, p.Table, "")
	if err != nil {
		return err
	}
	// The file keeps its own columns and names until it is written.
	w.Columns = cloned(w.Columns)
	maps.DeleteFunc(w.Columns, func(field, name string) bool { return e.file.names[name] != "" || e.misses(namesIn(schema)[field]) })
	for name, before := range e.file.names {
		column, _ := schema.Column(before)
		if slices.Contains(e.fresh, name) || slices.Contains(e.renamed, Renamed{before, name}) {
			column, _ = schema.Column(name)
		}
		w.Columns[column.Field()] = name
	}
	if err := t.remember(w, e.file); err != nil {
		return err
	}
	return t.took(ctx, p.Path, w, e.file.data, !p.isBehind && maps.Equal(w.Columns, namesIn(schema)))
}

// took makes what a file holds its copy. isAll says that the table has nothing else.
func (t *Tree) took(ctx context.Context, name string, w *written, data []byte, isAll bool) error {
	id, err := t.keep(data)
	if err != nil {
		return err
	}
	w.leave()
	if w.Shows = (place{}); isAll {
		if w.Shows, err = t.place(ctx); err != nil {
			return err
		}
	}
	return t.wrote(name, w, id)
}
