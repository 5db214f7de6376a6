package peer

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/hyperledger/fabric-protos-go-apiv2/ledger/queryresult"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"aergo/internal/lists"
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
	fetch func(context.Context) ([]proto.Message, error) // returns no results at the end
	ahead []proto.Message
	page  []byte // an encoded QueryResponseMetadata; nil unless the number of results is known
}

// keyRange is the part of a range that has been read. Its hash is a precondition of the transaction.
type keyRange struct{ start, stop string }

func (s *simulation) openRange(ctx context.Context, r *pb.GetStateByRange) ([]byte, error) {
	var page pb.QueryMetadata
	if err := unmarshal(r.Metadata, &page); err != nil {
		return nil, err
	}
	if r.Collection != "" {
		return proto.Marshal(&pb.QueryResponse{})
	}
	start, stop := max(r.StartKey, page.Bookmark), cmp.Or(r.EndKey, lastRune)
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
	if page.PageSize != 0 || page.Bookmark != "" {
		return s.openPage(ctx, cmp.Or(max(int(page.PageSize), 0), math.MaxInt), next)
	}
	return s.openIterator(ctx, &iterator{fetch: func(ctx context.Context) ([]proto.Message, error) {
		rows, err := next(ctx, batchRows)
		return s.resultsOf(rows), err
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
	page, err := proto.Marshal(&pb.QueryResponseMetadata{FetchedRecordsCount: int32(len(rows)), Bookmark: bookmark})
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 { // the Node.js shim treats an empty message as missing, so the count of 0 is written out
		page = append([]byte{0x08, 0}, page...)
	}

	it := &iterator{page: page}
	it.fetch = func(context.Context) ([]proto.Message, error) {
		n := 0
		for size := 0; n < min(len(rows), batchRows) && size < batchBytes; n++ {
			size += len(rows[n].value)
		}
		results := s.resultsOf(rows[:n])
		rows = rows[n:]
		return results, nil
	}
	return s.openIterator(ctx, it)
}

func (s *simulation) resultsOf(rows []stateRow) []proto.Message {
	return lists.Map(rows, func(row stateRow) proto.Message {
		return &queryresult.KV{Namespace: s.contract.name, Key: row.key, Value: row.value}
	})
}

// openHistory lists the changes of a key, newest first. As in Fabric, the history is not a precondition of
// the transaction.
func (s *simulation) openHistory(ctx context.Context, r *pb.GetHistoryForKey) ([]byte, error) {
	before := value.AppendInt(nil, math.MaxInt64)
	return s.openIterator(ctx, &iterator{fetch: func(ctx context.Context) ([]proto.Message, error) {
		rows, err := s.contract.list(ctx, "history", 4, batchRows, encodeText(r.Key), before)
		if err != nil {
			return nil, err
		}

		results := make([]proto.Message, len(rows))
		for i, row := range rows {
			at, err := time.Parse(time.RFC3339Nano, string(contentOf(row[3])))
			if err != nil {
				return nil, err
			}
			data := contentOf(row[1])
			results[i] = &queryresult.KeyModification{
				TxId: string(contentOf(row[2])), Value: data, IsDelete: len(data) == 0, Timestamp: timestamppb.New(at),
			}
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
	return s.nextBatch(ctx, &pb.QueryStateNext{Id: id})
}

func (s *simulation) nextBatch(ctx context.Context, r *pb.QueryStateNext) (_ []byte, err error) {
	it := s.iterators[r.Id]
	if it == nil {
		return nil, fmt.Errorf("there is no iterator %.40q", r.Id)
	}
	results := make([]*pb.QueryResultBytes, len(it.ahead))
	for i, result := range it.ahead {
		data, err := proto.Marshal(result)
		if err != nil {
			return nil, err
		}
		results[i] = &pb.QueryResultBytes{ResultBytes: data}
	}

	if it.ahead, err = it.fetch(ctx); err != nil {
		return nil, err
	}
	return proto.Marshal(&pb.QueryResponse{Results: results, HasMore: len(it.ahead) > 0, Id: r.Id, Metadata: it.page})
}

// closeIterator frees an iterator's results. Shims may close an iterator twice.
func (s *simulation) closeIterator(_ context.Context, r *pb.QueryStateClose) ([]byte, error) {
	delete(s.iterators, r.Id)
	return proto.Marshal(&pb.QueryResponse{Id: r.Id})
}
