package builtin

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// Each table T has two built-in tables with a row for each changed row of T: aergo_diff_T compares two
// revisions, and aergo_history_T lists every commit. Each column C of T appears as from_C and to_C, with its
// type. These follow the column's ID, so a rename does not interrupt them.
const (
	diffPrefix    = "aergo_diff_"
	historyPrefix = "aergo_history_"
)

// rowColumn is a column of a diff or a history that has values of the table.
type rowColumn struct {
	StoredColumn
	table *query.TableReader
	title string
	side  side
}

// side says which version of a changed row a column shows.
type side int

const (
	fromSide side = iota
	toSide
	eitherSide // the new row, or the old one if it was removed
)

// rowHistory produces the rows of the diff or the history of one table. Their cells have the types of
// their columns.
type rowHistory struct {
	catalog *Catalog
	table   *query.TableReader
	at      string // the default revision
	columns []rowColumn
	leftOut *[]table.Exceptions
	key     []key.Component // of the current row

	keepsExceptions bool
}

// RowHistoryRequest names the diff or the history of a table.
type RowHistoryRequest struct {
	Name string
	// Arguments are the revisions that the statement gives. One that is not known before the statement runs
	// is empty. The known ones decide the types of the columns.
	Arguments []string
	At        string // the default revision
	// LeftOut collects the values that are NULL in the result, because they do not fit their column's type.
	LeftOut *[]table.Exceptions
	// KeepsExceptions gives the values that do not fit their columns as they are stored, and not as NULL.
	KeepsExceptions bool
}

// RowHistory returns a built-in table such as aergo_diff_orders, or nil if there is none of the name.
func (cat *Catalog) RowHistory(req RowHistoryRequest) (*Table, error) {
	h := &rowHistory{catalog: cat, at: cat.source.Revision(req.At), leftOut: req.LeftOut, keepsExceptions: req.KeepsExceptions}
	out := &Table{Skip: h.skip}
	var name, own string
	switch lower := strings.ToLower(req.Name); {
	case strings.HasPrefix(lower, diffPrefix):
		name, own = req.Name[len(diffPrefix):], "diff_type"
		out.Arguments, out.Rows = []string{"FROM", "TO"}, h.diffRows
	case strings.HasPrefix(lower, historyPrefix):
		name, own = req.Name[len(historyPrefix):], "commit_hash, commit_block, commit_height integer, commit_time instant, "+
			"commit_author, commit_message, diff_type"
		out.Arguments, out.Rows = []string{"REVISION"}, h.historyRows
	default:
		return nil, nil
	}
	if len(req.Arguments) > len(out.Arguments) {
		help := "write " + req.Name + "('" + strings.Join(out.Arguments, "', '") + "')"
		return nil, dialect.ErrorAt("", 0, help, "%s has too many arguments", req.Name)
	}

	given := append(slices.Clone(req.Arguments), "", "")
	from, to, err := diffEnds(given[0], given[1], h.at)
	if err != nil {
		return nil, err
	}
	if len(out.Arguments) == 1 && !strings.Contains(given[0], "..") {
		from, to = "HEAD", cmp.Or(given[0], h.at)
	}
	if err := h.findColumns(name, from, to, len(out.Arguments) == 2); err != nil {
		return nil, err
	}
	if h.table == nil {
		return nil, nil
	}

	out.Columns = parseColumns(own)
	h.dropAmbiguousKeys(out.Columns)
	for _, c := range h.columns {
		out.Columns = append(out.Columns, Column{Name: c.title, Type: c.Type, Origin: Origin{c.table, c.Field}})
	}
	return out, nil
}

// diffEnds returns the two revisions that the arguments of a diff name. at is the default for the second.
func diffEnds(first, second, at string) (from, to string, err error) {
	from, to, isRange := cutRange(first)
	switch {
	case !isRange:
		return cmp.Or(first, at, "HEAD"), cmp.Or(second, at), nil
	case second != "":
		return "", "", dialect.ErrorAt("", 0, "leave out the second argument", "a diff takes a range or two revisions, not both")
	}
	return from, to, nil
}

// findColumns sets h.table and h.columns, unless neither revision has the table. If hasOldTypes is set, the
// old values have the types of the revision from.
func (h *rowHistory) findColumns(name, from, to string, hasOldTypes bool) error {
	cat := h.catalog
	newer, err := cat.OpenTable(name, to)
	if err := plumbing.Ignore(err, query.ErrNoTable); err != nil {
		return err
	}
	var older *query.TableReader
	if newer == nil || hasOldTypes {
		if newer != nil {
			then, err := cat.reader.State(cat.ctx, from)
			if err != nil {
				return err
			}
			name = then.Schemas(cat.ctx).TableName(newer.ID())
		}
		older, err = cat.OpenTable(name, from)
		if err := plumbing.Ignore(err, query.ErrNoTable); err != nil {
			return err
		}
	}

	h.table = cmp.Or(newer, older)
	news, err := cat.rowColumnsOf(newer)
	if err != nil {
		return err
	}
	olds, err := cat.rowColumnsOf(older)
	if err != nil {
		return err
	}
	h.pairColumns(olds, news)
	return nil
}

func (cat *Catalog) rowColumnsOf(t *query.TableReader) (all []rowColumn, err error) {
	if t == nil {
		return nil, nil
	}
	columns, err := cat.Columns(t)
	for _, c := range columns {
		if stated, ok := t.Schema.Column(c.Field); ok {
			c.ID = stated.Field()
		}
		c.ID = cmp.Or(c.ID, c.Field)
		all = append(all, rowColumn{StoredColumn: c, table: t})
	}
	return all, err
}

// pairColumns lists the key, and then an old and a new column for each column of either version of the table.
func (h *rowHistory) pairColumns(olds, news []rowColumn) {
	all := slices.Clone(news)
	for _, old := range olds {
		if !slices.ContainsFunc(news, func(c rowColumn) bool { return c.ID == old.ID || strings.EqualFold(c.Name, old.Name) }) {
			all = append(all, old)
		}
	}
	add := func(c rowColumn, title string, of side) {
		c.title, c.side = title, of
		h.columns = append(h.columns, c)
	}

	for _, c := range all {
		if c.Key >= 0 && c.table == h.table {
			add(c, c.Name, eitherSide)
		}
	}
	for _, c := range all {
		if c.Name == hiddenkey.Column {
			continue
		}
		at := slices.IndexFunc(olds, func(old rowColumn) bool { return old.ID == c.ID })
		if at < 0 { // the column may have been dropped and added again
			at = slices.IndexFunc(olds, func(old rowColumn) bool { return old.Name == c.Name })
		}
		old := c
		if at >= 0 {
			old = olds[at]
		}
		add(old, "from_"+c.Name, fromSide)
		add(c, "to_"+c.Name, toSide)
	}
}

// dropAmbiguousKeys leaves out a key column whose plain name is that of another column of the result.
func (h *rowHistory) dropAmbiguousKeys(own []Column) {
	isTaken := lists.Set(own, func(c Column) string { return c.Name })
	for _, c := range h.columns {
		if c.side != eitherSide {
			isTaken[strings.ToLower(c.title)] = true
		}
	}
	h.columns = slices.DeleteFunc(h.columns, func(c rowColumn) bool { return c.side == eitherSide && isTaken[strings.ToLower(c.title)] })
}

func (h *rowHistory) diffRows(arguments []string, yield Yield) error {
	from, to, err := diffEnds(arguments[0], arguments[1], h.at)
	if err != nil {
		return err
	}
	cat := h.catalog
	return cat.reader.DiffTable(cat.ctx, h.table.ID(), from, to, func(k []key.Component, old, new query.RowVersion) error {
		kind := query.Changed
		if old.Stored == nil {
			kind = query.Added
		} else if new.Stored == nil {
			kind = query.Removed
		}
		cells, err := h.appendCells([][]byte{text(kind)}, k, old, new)
		if err != nil {
			return err
		}
		return yield(cells...)
	})
}

func (h *rowHistory) historyRows(arguments []string, yield Yield) error {
	cat := h.catalog
	req := query.ChangesRequest{Rev: cmp.Or(arguments[0], h.at), WithRows: true}
	head, err := cat.reader.State(cat.ctx, cmp.Or(endOf(req.Rev), "HEAD"))
	if err != nil {
		return err
	}
	req.Table = head.Schemas(cat.ctx).TableName(h.table.ID())

	var ofRow []query.RowChange // the changes of one row in one block
	err = cat.source.changes(cat.ctx, req, func(c query.RowChange) error {
		if len(ofRow) > 0 && !isSameStep(ofRow[0], c) {
			if err := h.yieldCommits(ofRow, yield); err != nil {
				return err
			}
			ofRow = ofRow[:0]
		}
		ofRow = append(ofRow, c)
		return nil
	})
	if errors.Is(err, query.ErrNoTable) { // it is not committed yet
		return nil
	}
	if err != nil {
		return err
	}
	return h.yieldCommits(ofRow, yield)
}

func isSameStep(a, b query.RowChange) bool {
	return a.Block == b.Block && a.Kind == b.Kind && slices.Equal(a.Key, b.Key) &&
		slices.Equal(a.Old.Stored, b.Old.Stored) && slices.Equal(a.New.Stored, b.New.Stored)
}

// yieldCommits yields a row for each commit among the changes that one block has made to one row. The old
// values differ from the new ones only where that commit has changed them. So the rest of a merge, which is
// listed with other commits, does not count twice in a sum of to_price - from_price.
func (h *rowHistory) yieldCommits(changes []query.RowChange, yield Yield) error {
	for i, c := range changes {
		isOfCommit := func(other query.RowChange) bool { return other.Commit == c.Commit }
		if i > 0 && (c.Kind != query.Changed || slices.ContainsFunc(changes[:i], isOfCommit)) {
			continue
		}
		old := c.Old
		if c.Kind == query.Changed {
			fields := table.FieldList(c.New.Stored)
			for _, other := range changes {
				if isOfCommit(other) {
					fields = withField(fields, other.FieldID, other.Before)
				}
			}
			var err error
			if old.Stored, err = table.AppendRow([]byte{}, fields); err != nil {
				return err
			}
		}

		at := text(string(value.AppendDate(nil, value.TypeTimestampZ, c.Time.UTC())))
		own := [][]byte{printed(c.Commit), printed(c.Block), integer(c.Height), at, text(c.Author.Name), text(c.Note), text(c.Kind)}
		cells, err := h.appendCells(own, c.Key, old, c.New)
		if err != nil {
			return err
		}
		if err := yield(cells...); err != nil {
			return err
		}
	}
	return nil
}

// withField sets a field in a list that is sorted by name, or removes it if enc is nil.
func withField(fields []value.Field, name string, enc []byte) []value.Field {
	at, isThere := slices.BinarySearchFunc(fields, name, func(f value.Field, name string) int { return strings.Compare(f.Name, name) })
	if isThere {
		fields = slices.Delete(fields, at, at+1)
	}
	if enc == nil {
		return fields
	}
	return slices.Insert(fields, at, value.Field{Name: name, Enc: enc})
}

func (h *rowHistory) appendCells(cells [][]byte, k []key.Component, old, new query.RowVersion) ([][]byte, error) {
	h.key = k
	for i := range h.columns {
		c, row := &h.columns[i], new
		if c.side == fromSide || c.side == eitherSide && new.Stored == nil {
			row = old
		}
		enc, err := h.valueOf(c, k, row)
		if err != nil {
			return nil, err
		}
		cells = append(cells, enc)
	}
	return cells, nil
}

// valueOf returns a column's value in a row, converted to the column's type, or nil for NULL.
func (h *rowHistory) valueOf(c *rowColumn, k []key.Component, row query.RowVersion) (enc []byte, err error) {
	if row.Stored == nil {
		return nil, nil
	}
	enc, part := row.Field(c.ID)
	if c.Key >= 0 && enc == nil && (row.Schema == nil || len(row.Schema.Key) == 0) {
		part = c.Key
	}
	if part >= 0 && part < len(k) {
		enc, err = format.ValueOf(nil, k[part])
	} else if value.IsLong(enc) {
		enc, err = h.catalog.reader.ReadValue(h.catalog.ctx, enc)
	}
	if err != nil {
		return nil, err
	}

	if enc == nil || value.KindOf(enc) == value.KindNull {
		return nil, nil
	}
	if fitting, fits := convert(enc, c.Type); fits || h.keepsExceptions {
		return fitting, nil
	}
	h.skip(Origin{c.table, c.Field}, c.Type)(enc)
	return nil, nil
}

func (h *rowHistory) skip(column Origin, as value.Type) func(enc []byte) {
	c, row := &table.Column{Name: column.Column, Type: as}, key.Append(nil, h.key...)
	return func(enc []byte) {
		*h.leftOut = table.AddException(*h.leftOut, h.table.Name, c, row, enc)
	}
}

// IsRowHistory reports whether a name has the form of a diff's or a history's.
func IsRowHistory(name string) bool {
	name = strings.ToLower(name)
	return strings.HasPrefix(name, diffPrefix) || strings.HasPrefix(name, historyPrefix)
}
