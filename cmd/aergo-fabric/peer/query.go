package peer

import (
	"context"

	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/protobuf/proto"

	"aergo/cmd/aergo-fabric/mango"
)

// openQuery answers a rich query. As in Fabric, the rows that it returns join the transaction's read set, but
// a row that starts to match the query before the commit does not cause a conflict.
func (s *simulation) openQuery(ctx context.Context, r *pb.GetQueryResult) ([]byte, error) {
	var page pb.QueryMetadata
	if err := unmarshal(r.Metadata, &page); err != nil {
		return nil, err
	}
	query, err := mango.Parse(r.Query, max(int(page.PageSize), 0), page.Bookmark)
	if err != nil {
		return nil, err
	}
	if r.Collection != "" {
		return proto.Marshal(&pb.QueryResponse{})
	}
	if err := s.contract.search(ctx, query); err != nil {
		return nil, err
	}

	results, bookmark := query.Page()
	rows := make([]stateRow, len(results))
	for i, result := range results {
		rows[i] = stateRow{key: result.Key, version: result.Version, value: result.Value}
		s.reads[result.Key] = result.Version
	}
	return s.openRows(ctx, rows, bookmark)
}

// search passes the contract's rows to a query, until the query's page is full or the rows end.
func (c *contract) search(ctx context.Context, query *mango.Query) error {
	for start := query.Start(); !query.IsComplete(); {
		rows, err := c.scan(ctx, start, lastRune, batchRows)
		if err != nil || len(rows) == 0 {
			return err
		}
		for _, row := range rows {
			if err := query.Add(row.key, row.version, row.value); err != nil {
				return err
			}
		}
		start = successor(rows[len(rows)-1].key)
	}
	return nil
}
