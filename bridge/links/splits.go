package links

import (
	"context"
	"slices"

	"aergo/consensus/lightclient"
	"aergo/contract/lang"
	"aergo/contract/link"
)

// SplitsIn returns the splits of the table that a verified proof is about.
func SplitsIn(p *lightclient.Proof) []link.Split {
	s, err := ledgerFromProof(p)
	if err != nil {
		return nil
	}
	schemaOnly := link.Contents{Table: p.Table, State: p.State, Selection: lightclient.Selection{Statement: p.Statement}}
	facts, err := schemaOnly.Open(s.block.id, s.block.Header)
	if err != nil { // editions whose proofs have no schema have no splits either
		return nil
	}
	return facts.Splits
}

// MayHaveMoved reports whether another ledger may have the row of a key, because the table was split.
func (q *QuoteResult) MayHaveMoved(key []lang.Value) bool {
	return slices.ContainsFunc(q.Splits, func(s link.Split) bool { return s.MayHave(q.table, key) })
}

// hasNewSplit reports whether the linked ledger has split a table, and no quote has yet told this ledger
// about that split. The table must then be quoted again even if none of its quoted rows has changed, since
// new rows may go to the ledger that the split has added.
func (c *Client) hasNewSplit(ctx context.Context, name string, s *Ledger, table string) (bool, error) {
	t, err := s.Table(ctx, table)
	if err != nil {
		return false, err
	}
	splits := link.SplitsOf(t)
	if len(splits) == 0 {
		return false, nil
	}

	records, err := c.Records(ctx, link.SplitsTable)
	for _, r := range records {
		if r["link"].Text() == name && r["table_name"].Text() == table {
			splits = slices.DeleteFunc(splits, func(s link.Split) bool { return s.Ledger == link.SplitOf(r).Ledger })
		}
	}
	return len(splits) > 0, err
}
