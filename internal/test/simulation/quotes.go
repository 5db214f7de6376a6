package simulation

import (
	"fmt"

	"aergo/contract/link"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
)

// To check quotes, the simulation records the rows of each ledger's test table of permits, at each block that
// has been the head of that ledger's master branch. A quote names its block, so its correctness does not
// depend on the merges and undos that it has passed through.

const permitKeys = 8

// permitTable models a ledger's table of permits, the sample rows that other ledgers quote. It holds the
// worth of each permit by key, or 0 if there is no such permit.
type permitTable [permitKeys]int64

// quotedPermit describes a repository's quote of one row, or of the row's absence, in the test table permits
// of another ledger.
type quotedPermit struct {
	worth    int64      // 0 if there is no row
	isProven bool       // a quote of the key, or of a range, covers it
	block    link.Block // the block of the newest such quote
}

// quotedTable holds the rows quoted from the table "permits" of one ledger, indexed by key.
type quotedTable [permitKeys]quotedPermit

// readQuotes returns the rows that have been quoted from the table "permits" of the linked ledger named
// source.
func readQuotes(read tableReader, source string) (table quotedTable, err error) {
	prove := func(q link.Quote, key int) {
		if p := &table[key]; q.Link == source && q.Table == "permits" && (!p.isProven || q.Height > p.block.Height) {
			p.isProven, p.block = true, q.Block
		}
	}

	err = read.each(map[string]func(link.Record){
		source + ".permits": func(row link.Record) { table[row.Number("id")].worth = int64(row.Number("worth")) },
		link.QuotesTable:    func(row link.Record) { prove(link.QuoteOf(row), int(row.Number("row_key"))) },
		link.RangesTable: func(row link.Record) {
			q := link.RangeOf(row)
			for key := range permitKeys {
				if tuple, _ := rowkey.Encode(rowkey.Int(int64(key))); q.Has(tuple) { // encoding an integer cannot fail
					prove(q.Quote, key)
				}
			}
		},
	})
	return table, err
}

// checkTruth checks that each quoted row has the value that it had in the source ledger at the block of the
// row's newest proof. This shows that no quoted key range lacks a row, and that no old proof has replaced a
// newer proof.
func (w *world) checkTruth(at *site, source string, quotes quotedTable) *violation {
	for key, q := range quotes {
		var want int64
		if q.isProven {
			permits, ok := w.permitsAt[ledgerBlock{source, q.block.ID}]
			if !ok {
				return violationf("false quote", "", "%s quotes block %s, which %s has never had", at.name, q.block.ID.Short(), source)
			}
			want = permits[key]
		}
		if q.worth != want {
			return violationf("false quote", "", "%s has %d for %s.permits/%d, which is %d at height %d",
				at.name, q.worth, source, key, want, q.block.Height)
		}
	}
	return nil
}

// quotesOf returns the rows that the actor's repository has quoted from the ledger named source, including
// uncommitted quotes. It checks that the quotes are true.
func (a *actor) quotesOf(source string) (quotes quotedTable) {
	err := a.inspect(a.site, func(r *repo.Repo) (err error) {
		quotes, err = readQuotes(a.readerAt(r, ""), source)
		return err
	})
	if err != nil {
		a.report(violationf("unreadable", "", "%s: %v", a.name, err))
	}
	a.report(a.checkTruth(a.site, source, quotes))
	return quotes
}

// checkQuotes reports whether the actor's quotes of a source are correct.
func (a *actor) checkQuotes(source string) bool {
	a.quotesOf(source)
	return a.violation == nil
}

// checkCurrent reports whether the actor's quotes of s match the source's current rows.
func (a *actor) checkCurrent(s selection) bool {
	a.report(a.compareWithSource(a.quotesOf(s.source), s))
	return a.violation == nil
}

func (a *actor) compareWithSource(quotes quotedTable, s selection) *violation {
	permits := a.holdings[a.world.site(s.source)].permits
	for key := s.low; key <= s.high; key++ {
		if q := quotes[key]; !q.isProven || q.worth != permits[key] {
			row := fmt.Sprintf("%s.permits/%d", s.source, key)
			return violationf("stale quote", "", "%s has %d for %s (proven: %v), which is %d", a.name, q.worth, row, q.isProven, permits[key])
		}
	}
	return nil
}
