package worktree

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/value"
	"aergo/repo"
	"aergo/repo/state/key"
)

// Request says how a file is taken in.
type Request struct {
	Table string   // for a file that is not tied yet; empty for one of the file's name
	Key   []string // columns of the key of a table that is not there yet; none to find it
	// Reading is what the file does not show; nil for what was said last.
	Reading *Reading
	// AsIs takes values in that the file brings back from before others changed them, and all rows out
	// that it does not have.
	AsIs bool
	// Unasked says that nobody has named the file: then disputed cells are refused, and not decided by it.
	Unasked bool
	// Drops says that what becomes pending is to be dropped. What is in dispute does not: an undo would decide it.
	Drops bool
}

// Taken says what became of a file's edits.
type Taken struct {
	Path         string    `json:"file"`
	Table        string    `json:"table"`
	Made         bool      `json:"made"` // the table is new
	Tied         bool      `json:"tied"` // the file is a working file since now
	Added        uint64    `json:"added"`
	Changed      uint64    `json:"changed"`
	Removed      uint64    `json:"removed"`
	Transactions uint64    `json:"transactions"`
	Key          []string  `json:"key,omitempty"`       // of a table that is new
	KeyFound     bool      `json:"key_found,omitempty"` // nobody has stated it
	Notes        []string  `json:"notes,omitempty"`     // what people should know of how the file was read
	Grown        []Grown   `json:"grown,omitempty"`
	Renamed      []Renamed `json:"renamed,omitempty"`
	Dropped      int       `json:"-"` // edits in dispute that the file loses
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
	data         []byte
	dates        map[string]string // how the file writes them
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
	if len(transactions) > 0 {
		done, err := t.door.Apply(ctx, "add", transactions)
		if err != nil {
			return nil, err
		}
		for i := range plans {
			plans[i].noteGrown(done)
		}
	}
	var out []Taken
	for i := range plans {
		p := &plans[i]
		switch {
		case p.Tied:
			p.Taken = Taken{Path: p.Path, Tied: true}
			err = t.tie(ctx, p, req, false)
		case len(p.transactions) > 0 || p.Dropped > 0:
			if err = t.took(ctx, p); p.Dropped > 0 {
				p.written.Shows = place{} // the table has other values than the file
			}
		}
		if err != nil {
			return out, err
		}
		out = append(out, p.Taken)
	}
	return out, t.save()
}

// noteGrown says which columns of the table have got another type.
func (out *Taken) noteGrown(done repo.Prepared) {
	for _, g := range done.Grown {
		if g.Table == out.Table {
			out.Grown = append(out.Grown, Grown{g.Table, g.Column, g.From.String(), g.To.String()})
		}
	}
}

// plan brings a working file to what its table has, and finds what is to be taken in.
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
		w.Reading = req.Reading.of(p.Path)
		data, err := t.read(p.Path)
		if err == nil {
			err = w.Reading.settle(data)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", p.Path, err)
		}
	}
	done, err := t.write(ctx, p.Path, p.Table)
	if err != nil {
		return fmt.Errorf("%s: %w", p.Path, err)
	}
	if err := t.save(); err != nil {
		return err
	}
	p.written = t.record.Files[p.Path]
	if !req.Drops && len(done.Disputed) > 0 || req.Unasked && len(p.written.Disputed) > 0 {
		return &DisputeError{Path: p.Path, Cells: p.written.Disputed}
	}
	return t.find(ctx, p, req)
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

func (c Cell) String() string {
	name := c.Key
	if c.Field != "" {
		name += " " + c.Field
	}
	return fmt.Sprintf("%s is %q in the file and %q in the table", name, c.File, c.Table)
}

// find makes transactions of a working file's edits.
func (t *Tree) find(ctx context.Context, out *plan, req Request) error {
	edited, mine, err := t.edits(ctx, out.Path)
	if req.AsIs && err == nil {
		edited, mine, err = t.compare(ctx, out.Path, true)
	}
	if err != nil {
		return err
	}
	kept := uint64(0)
	if mine.copy.rows != nil {
		kept = uint64(mine.copy.rows.Len()) - edited.Removed
	}
	before, after, isZeroless := strippedKey(mine.changes)
	switch {
	case edited.fault != nil:
		return &ReadError{out.Path, out.Table, edited.fault}
	case edited.Missing:
		return fmt.Errorf("%s: %w: the file is not there", out.Path, ErrUntied)
	case edited.Back > 0 && !req.AsIs:
		return t.ask(out, mine, fmt.Errorf("%s: %w: %s", out.Path, ErrStale, edited.Example))
	case isZeroless && !req.AsIs:
		return fmt.Errorf("%s: %w: %q is %q now", out.Path, ErrZeros, before, after)
	case (edited.Removed > max(kept, 1) || edited.Removed > 0 && isBlank(mine.file.data)) && !req.AsIs:
		return t.ask(out, mine, fmt.Errorf("%s: %w: %d of %d are gone", out.Path, ErrMostRows, edited.Removed, edited.Removed+kept))
	case !edited.IsEdited():
		out.written.Disputed = nil
		return nil
	}
	out.Notes, out.dates = slices.Concat(mine.notesOnEdits(), mine.notesOnDates(), mine.file.styles(), mine.notes), mine.file.dates
	for _, k := range mine.keys {
		out.transactions = append(out.transactions, []table.Spec{{Code: table.Define, Table: out.Table, Fields: []value.Field{k.Cell()}}})
		out.Grown = append(out.Grown, Grown{out.Table, k.Name, k.from.String(), k.Type.String()})
	}
	for _, c := range mine.renamed {
		out.transactions = append(out.transactions, []table.Spec{{Code: table.Define, Table: out.Table, Fields: []value.Field{c.Cell()}}})
	}
	out.Renamed = edited.Renamed
	added, err := t.columns(ctx, out.Table, edited.Columns, mine.file.rows)
	if err != nil {
		return err
	}
	out.transactions = append(out.transactions, added...)
	if len(edited.Columns) > 0 {
		out.Notes = append(out.Notes, mine.noteOnColumns(edited.Columns))
		if mine.changes, err = withColumns(mine, edited.Columns); err != nil {
			return err
		}
	}
	if req.Drops {
		out.Dropped, mine.changes = len(out.written.Disputed), withoutDisputed(mine.changes, out.written.Disputed)
	}
	for i := range mine.changes {
		spec, err := specOf(out.Table, &mine.changes[i])
		if err != nil {
			return err
		}
		out.transactions = append(out.transactions, []table.Spec{spec})
	}
	out.Added, out.Changed, out.Removed, out.Transactions = edited.Added, edited.Changed, edited.Removed, uint64(len(out.transactions))
	out.data = mine.file.data
	return nil
}

// ask returns a question about a file. Its answer may be to take the file as it is, which is not to be said of keys that have lost their
// zeros: so it is remembered that they have.
func (t *Tree) ask(out *plan, mine *edits, question error) error {
	out.written.Reading.Dates = mine.file.dates
	if err := t.save(); err != nil {
		return err
	}
	return question
}

// took remembers that the table has what the file holds.
func (t *Tree) took(ctx context.Context, p *plan) error {
	schema, err := t.door.Schema(ctx, p.Table, "")
	if err != nil {
		return err
	}
	id, err := t.keep(p.data)
	if err != nil {
		return err
	}
	p.written.leave()
	if p.written.Shows, err = t.place(ctx); err != nil {
		return err
	}
	p.written.Disputed, p.written.Columns, p.written.Reading.Dates = nil, namesIn(schema), p.dates
	p.written.Since = nil // whoever has saved the file knew what others had changed in it
	return t.wrote(p.Path, p.written, id)
}

// specOf returns the operation that changes a row as somebody has changed it in a file.
func specOf(tableName string, c *format.Change) (table.Spec, error) {
	comps, err := key.Decode(c.Tuple)
	spec := table.Spec{Code: table.Put, Table: tableName, Key: comps}
	if c.Removed {
		spec.Code = table.Del
		return spec, err
	}
	for _, f := range c.Fields {
		if f.After == nil {
			spec.Unset = append(spec.Unset, f.Name)
			continue
		}
		spec.Fields = append(spec.Fields, value.Field{Name: f.Name, Enc: f.After})
	}
	return spec, err
}

// columns returns the transaction that gives a table the columns that a file has and it has not.
func (t *Tree) columns(ctx context.Context, tableName string, names []string, rows *format.Table) ([][]table.Spec, error) {
	if len(names) == 0 {
		return nil, nil
	}
	schema, err := t.door.Schema(ctx, tableName, "")
	if err != nil {
		return nil, err
	}
	next := schema.Next()
	define := table.Spec{Code: table.Define, Table: tableName}
	for _, c := range rows.Columns() {
		if !slices.Contains(names, c.Name) {
			continue
		}
		one := table.Schema{Columns: []table.Column{{Name: c.Name, ID: schema.NewID(c.Name), Type: c.Type, Position: next, Found: true, Digits: uint64(c.Digits)}}}
		define.Fields = append(define.Fields, one.Fields()...)
		next++
	}
	return [][]table.Spec{{define}}, nil
}

// withColumns returns the changes with what the file has in columns that are new.
func withColumns(mine *edits, names []string) ([]format.Change, error) {
	before, err := mine.copy.widened(names, mine.file)
	if err != nil {
		return nil, err
	}
	all, _, err := editsIn(before, mine.file)
	return all, err
}

// widened returns a content with columns of another, without values.
func (c content) widened(names []string, other content) (content, error) {
	data, err := c.reshape(format.Shape{Add: names})
	if err != nil {
		return c, err
	}
	opt := c.opt
	opt.Types = maps.Clone(opt.Types)
	for _, k := range other.rows.Columns() {
		opt.Types[k.Name] = k.Type
	}
	wide, err := readAs(c.format, data, opt)
	maps.Copy(wide.dates, c.dates)
	return wide, err
}
