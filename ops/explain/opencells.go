package explain

import (
	"context"
	"slices"

	"aergo/branch/conflicts"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
)

// OpenCellsRequest selects the cells with unresolved conflicts to list.
type OpenCellsRequest struct {
	At    string // revision; empty for the checked-out branch
	Table string // empty for all tables
	// Rows, if not nil, limits the listing to these rows. The pointer keeps the request comparable.
	Rows *exchange.RowList `json:",omitempty"`
	// TriesChoices asks for the fields Refusal and IsOwn of the claims. Refusals are sought only among the
	// first few, since each takes a decision in memory.
	TriesChoices bool `json:",omitempty"`
}

// pageRows is the number of rows that OpenCells reads and describes at a time. The first page is
// short, since a caller may need only the first cells.
const pageRows, firstPageRows = 512, 8

// OpenCells calls fn for every cell with an unresolved conflict at a revision, ordered by row and field, with
// schemas first. A transaction that waits for a reason that concerns no particular row, or that was excluded
// under edition 0, is reported as a cell without a table.
//
// It keeps in memory the keys of all rows with conflicts, but the values of only a limited number of rows at
// a time. It needs only the state at the revision. So in a shallow clone, only two things can be missing from
// the result: the authors, and the values of conflicts from edition 1.
func OpenCells(ctx context.Context, r *plumbing.Repository, req OpenCellsRequest, fn func(exchange.OpenCell) error) error {
	l, head, err := r.LedgerAt(ctx, req.At)
	if err != nil {
		return err
	}
	return GroupsAt(ctx, l, head).EachCell(ctx, r, req, fn)
}

// EachCell is [OpenCells] at the block of g. It ignores req.At.
func (g *Groups) EachCell(ctx context.Context, r *plumbing.Repository, req OpenCellsRequest, fn func(exchange.OpenCell) error) error {
	return g.EachRecordPage(ctx, req, func(cells []*OpenRecord) error {
		described, err := Describe(ctx, g.ledger, r.Opts.Forms, g.head, cells)
		for i := 0; i < len(described) && err == nil; i++ {
			err = fn(described[i])
		}
		return err
	})
}

// EachRecordPage is like EachCell, but passes the records of the cells, some rows at a time.
func (g *Groups) EachRecordPage(ctx context.Context, req OpenCellsRequest, fn func([]*OpenRecord) error) error {
	reader, err := newRecordReader(ctx, g.ledger, g.head, knownValues, false)
	if err != nil {
		return err
	}

	req.Table, err = query.Snapshot{Ledger: g.ledger, Tree: reader.tree}.TableID(ctx, req.Table)
	if err != nil {
		return err
	}
	rows, err := requestedRows(ctx, reader, req)
	if err != nil {
		return err
	}
	for from, size := 0, firstPageRows; from < len(rows); from, size = from+size, pageRows {
		records, err := reader.read(ctx, rows[from:min(from+size, len(rows))])
		if err != nil {
			return err
		}
		if err := visitPage(ctx, reader, g, records.Cells, fn); err != nil {
			return err
		}
	}

	switch {
	case req.Rows != nil:
	case req.Table == "":
		return eachWithoutCell(ctx, reader, g, fn)
	case len(rows) == 0: // a misspelt name must not look like a table without conflicts
		return query.CheckTable(ctx, reader.tree, req.Table)
	}
	return nil
}

// requestedRows returns the state keys of the rows whose cells req asks for. req.Table is a table's ID.
func requestedRows(ctx context.Context, reader *recordReader, req OpenCellsRequest) ([]string, error) {
	if req.Rows != nil {
		return stateKeysOf(ctx, query.Snapshot{Ledger: reader.ledger, Tree: reader.tree}, req.Rows.Keys)
	}
	rows, err := conflicts.OpenRows(ctx, reader.tree)
	return slices.DeleteFunc(reader.withBlockingRows(rows), func(row string) bool {
		if req.Table == "" {
			return row == ""
		}
		name, _ := splitStateKey(row)
		return name != req.Table
	}), err
}

// stateKeysOf returns the sorted, distinct state keys of rows.
func stateKeysOf(ctx context.Context, s query.Snapshot, rows []exchange.RowKey) ([]string, error) {
	named := make([]exchange.Exclusion, len(rows))
	for i, row := range rows {
		id, err := s.TableID(ctx, row.Table)
		if err != nil {
			return nil, err
		}
		named[i] = exchange.Exclusion{Table: id, Key: row.Key}
	}
	return slices.Compact(slices.Sorted(slices.Values(rowsOf(named)))), nil
}

func visitPage(ctx context.Context, r *recordReader, groups *Groups, cells []*OpenRecord, fn func([]*OpenRecord) error) error {
	cells, err := groups.Fold(cells)
	if err != nil {
		return err
	}
	if cells, err = withoutFollowers(ctx, r.ledger, r.block, cells); err != nil {
		return err
	}
	return fn(cells)
}

// eachWithoutCell calls fn for each transaction that has an unresolved conflict but appears in no cell's
// conflict record.
func eachWithoutCell(ctx context.Context, r *recordReader, groups *Groups, fn func([]*OpenRecord) error) error {
	txs, err := undecidedWithoutCell(ctx, r.ledger, r.block)
	if err != nil {
		return err
	}
	for page := range slices.Chunk(txs, pageRows) {
		cells := lists.Map(page, func(tx exchange.TxID) *OpenRecord { return &OpenRecord{Others: []Option{{Tx: tx, Waits: true}}} })
		if err := visitPage(ctx, r, groups, cells, fn); err != nil {
			return err
		}
	}
	return nil
}
