package peer

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"time"

	"aergo/cmd/aergo-fabric/wire"
	"aergo/table/value"
)

// A reply to chaincode has at most batchRows results, and ends once their values have batchBytes. So it stays
// below the 4 MiB that gRPC accepts by default.
const (
	batchRows  = 100
	batchBytes = 1 << 20
)

// iterator has the results of a range, query or history that chaincode has not received yet. It reads one
// batch ahead, since chaincode fails if it is promised more results and gets none.
type iterator struct {
	fetch func(context.Context) ([]wire.QueryResult, error) // returns no results at the end
	ahead []wire.QueryResult
	page  *wire.Page // nil unless the number of results is known
}

// keyRange is the part of a range that has been read. Its hash is a precondition of the transaction.
type keyRange struct{ start, stop string }

func (s *simulation) openRange(ctx context.Context, r wire.RangeRequest) ([]byte, error) {
	if r.Collection != "" {
		return wire.Marshal(wire.QueryResponse{}), nil
	}
	start, stop := max(r.Start, r.Page.Bookmark), cmp.Or(r.Stop, lastRune)
	read := &keyRange{start, start}
	s.ranges = append(s.ranges, read)

	// next returns the following rows of the range, and extends read, the range of keys that the transaction
	// depends on, to cover these rows.
	next := func(ctx context.Context, limit int) ([]stateRow, error) {
		rows, err := s.contract.scan(ctx, read.stop, stop, limit)
		read.stop = stop
		if len(rows) > 0 {
			read.stop = successor(rows[len(rows)-1].key)
		}
		return rows, err
	}
	if r.Page != (wire.Page{}) {
		return s.openPage(ctx, cmp.Or(max(int(r.Page.Size), 0), math.MaxInt), next)
	}
	return s.openIterator(ctx, &iterator{fetch: func(ctx context.Context) ([]wire.QueryResult, error) {
		rows, err := next(ctx, batchRows)
		return s.encodeRows(rows), err
	}})
}

// openPage reads a whole page in advance, because the first reply must include the page's size and the next
// page's first key.
func (s *simulation) openPage(ctx context.Context, size int, next func(context.Context, int) ([]stateRow, error)) ([]byte, error) {
	var page []stateRow
	for {
		left := size - len(page)
		rows, err := next(ctx, min(max(left, 1), batchRows))
		switch {
		case err != nil:
			return nil, err
		case len(rows) == 0:
			return s.openRows(ctx, page, "")
		case left == 0:
			return s.openRows(ctx, page, rows[0].key)
		}
		page = append(page, rows...)
	}
}

// openRows opens an iterator over a page that has been read.
func (s *simulation) openRows(ctx context.Context, rows []stateRow, bookmark string) ([]byte, error) {
	it := &iterator{page: &wire.Page{Size: int32(len(rows)), Bookmark: bookmark}}
	it.fetch = func(context.Context) ([]wire.QueryResult, error) {
		n := 0
		for size := 0; n < min(len(rows), batchRows) && size < batchBytes; n++ {
			size += len(rows[n].value)
		}
		results := s.encodeRows(rows[:n])
		rows = rows[n:]
		return results, nil
	}
	return s.openIterator(ctx, it)
}

func (s *simulation) encodeRows(rows []stateRow) []wire.QueryResult {
	results := make([]wire.QueryResult, len(rows))
	for i, row := range rows {
		results[i].Data = wire.Marshal(wire.KeyValue{Chaincode: s.contract.name, Key: row.key, Value: row.value})
	}
	return results
}

// openHistory lists the changes of a key, newest first. As in Fabric, the history is not a precondition of
// the transaction.
func (s *simulation) openHistory(ctx context.Context, r wire.KeyRequest) ([]byte, error) {
	before := value.AppendInt(nil, math.MaxInt64)
	return s.openIterator(ctx, &iterator{fetch: func(ctx context.Context) ([]wire.QueryResult, error) {
		rows, err := s.contract.list(ctx, "history", 4, batchRows, encodeText(r.Key), before)
		if err != nil {
			return nil, err
		}

		results := make([]wire.QueryResult, len(rows))
		for i, row := range rows {
			at, err := time.Parse(time.RFC3339Nano, string(contentOf(row[3])))
			if err != nil {
				return nil, err
			}
			data := contentOf(row[1])
			results[i].Data = wire.Marshal(wire.KeyChange{
				TxID: string(contentOf(row[2])), Value: data, IsDelete: len(data) == 0,
				Time: &wire.Timestamp{Seconds: at.Unix(), Nanos: int32(at.Nanosecond())},
			})
			before = row[0]
		}
		return results, nil
	}})
}

func (s *simulation) openIterator(ctx context.Context, it *iterator) (_ []byte, err error) {
	if it.ahead, err = it.fetch(ctx); err != nil {
		return nil, err
	}
	s.lastIterator++
	id := strconv.Itoa(s.lastIterator)
	s.iterators[id] = it
	return s.nextBatch(ctx, wire.IteratorRequest{ID: id})
}

func (s *simulation) nextBatch(ctx context.Context, r wire.IteratorRequest) (_ []byte, err error) {
	it := s.iterators[r.ID]
	if it == nil {
		return nil, fmt.Errorf("there is no iterator %.40q", r.ID)
	}
	results := it.ahead
	if it.ahead, err = it.fetch(ctx); err != nil {
		return nil, err
	}
	return wire.Marshal(wire.QueryResponse{Results: results, HasMore: len(it.ahead) > 0, ID: r.ID, Page: it.page}), nil
}

// closeIterator frees an iterator's results. Shims may close an iterator twice.
func (s *simulation) closeIterator(_ context.Context, r wire.IteratorRequest) ([]byte, error) {
	delete(s.iterators, r.ID)
	return wire.Marshal(wire.QueryResponse{ID: r.ID}), nil
}
