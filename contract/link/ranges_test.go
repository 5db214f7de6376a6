package link_test

import (
	"fmt"
	"testing"

	"aergo/consensus/lightclient"
	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/test/chains"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table/value"
)

// rangeFixture is a link with a stub kind, whose proofs can show arbitrary rows of the table orders.
type rangeFixture struct {
	*contracttest.Ledger
	contract *builtin.Contract
	kind     *contracttest.Kind
}

func newRangeFixture(t *testing.T) *rangeFixture {
	f := &rangeFixture{kind: &contracttest.Kind{}}
	f.Ledger, f.contract = newEdition3(t, f.kind, nil)
	f.kind.Facts.Table = &lang.Table{Name: "orders", Key: []string{"id"}, Columns: link.Columns("id integer", "version integer")}
	return f
}

func tupleOf(id int) []byte { return rowkey.Append(nil, rowkey.Int(int64(id))) }

// quote quotes the keys from <= id < to at the given height; rows says which of them exist. A range quote
// omits the absent keys, and any other quote lists them without values.
func (f *rangeFixture) quote(height, from, to int, isRange bool, rows map[int]bool) {
	facts := &f.kind.Facts
	facts.Block = link.Block{Height: uint64(height), ID: object.Hash{byte(height)}, TimeMillis: uint64(f.Millis)}
	facts.Rows, facts.Range = nil, nil
	for id := from; id < to; id++ {
		row := link.Row{Key: []lang.Value{lang.OfInt(int64(id))}}
		if rows[id] {
			row.Values = link.Record{"id": row.Key[0], "version": lang.OfInt(int64(height))}
		}
		if rows[id] || !isRange {
			facts.Rows = append(facts.Rows, row)
		}
	}
	if isRange {
		facts.Range = &link.Range{From: tupleOf(from), To: tupleOf(to)}
	}
	f.Do("quote", "acme")
}

func (f *rangeFixture) guard(read builtin.Read) error {
	read.Table, _ = f.Table("acme.orders")
	return f.contract.GuardOf("acme.orders")(f.Ledger, read)
}

func (f *rangeFixture) search(from, to int) error {
	return f.guard(builtin.Read{From: tupleOf(from), To: tupleOf(to)})
}

// lookUp returns the height of the block from which row id was quoted, or "" if the row is absent. The error
// is the guard's refusal to read the row.
func (f *rangeFixture) lookUp(id int) (string, error) {
	key := []lang.Value{lang.OfInt(int64(id))}
	row, err := link.Read(f.Ledger, "acme.orders", key...)
	must.Do(f.T, err)
	err = f.guard(builtin.Read{Key: key, From: tupleOf(id), Exists: row != nil})
	if row == nil {
		return "", err
	}
	return row["version"].Plain(), err
}

func TestASearchNeedsItsWholeRange(t *testing.T) {
	setUp := func(t *testing.T) *rangeFixture {
		f := newRangeFixture(t)
		f.quote(3, 10, 20, true, map[int]bool{12: true})
		f.quote(5, 20, 30, true, nil)
		return f
	}
	check := contracttest.Refusals(t, setUp, func(f *rangeFixture) error { return f.search(11, 30) })
	check("a frozen link", link.IsFrozen, func(f *rangeFixture) { f.Do("freeze", "acme", "why") })
	check("a dropped part", link.Dropped, func(f *rangeFixture) { f.Do("resume", "acme", 4) })
	check("a dropped deletion", link.Dropped, func(f *rangeFixture) {
		f.quote(6, 12, 13, false, nil)
		f.Do("resume", "acme", 5)
	})
	check("a forgotten table", link.Incomplete, func(f *rangeFixture) { f.Do("forget", "acme", "orders") })
	check("an old part", link.TooOld, func(f *rangeFixture) {
		f.Do("change", "acme", nil, 0, 0, 1000)
		f.Millis += 1001
		f.quote(5, 20, 30, true, nil)
	})
	check("columns that have changed and come back", link.OtherColumns, func(f *rangeFixture) {
		was := *f.kind.Facts.Table
		f.kind.Facts.Table = &lang.Table{Name: "orders", Key: was.Key, Columns: link.Columns("id integer", "version any")}
		f.quote(6, 12, 13, false, map[int]bool{12: true})
		f.kind.Facts.Table = &was
		f.quote(7, 40, 41, false, nil)
	})

	f := setUp(t)
	contracttest.Expect(t, f.search(9, 15), link.Incomplete)
	contracttest.Expect(t, f.search(25, 31), link.Incomplete)
	for id := 30; id < 100; id++ {
		f.quote(id, id, id+1, true, nil)
	}
	contracttest.Expect(t, f.search(30, 94), "")
	contracttest.Expect(t, f.search(30, 95), link.Incomplete)
	f.quote(100, 30, 60, true, nil)
	f.quote(100, 60, 100, true, nil)
	contracttest.Expect(t, f.search(10, 100), "")
}

// Whatever the order in which rows and ranges of different blocks are quoted, each key shows the latest block
// that has covered it, and a search passes exactly if ranges have covered all its keys.
func TestEachKeyShowsItsLatestQuote(t *testing.T) {
	const keys, heights = 12, 6
	rng := random.New(t)
	for range tier.Rounds(t, 200) {
		var source [heights + 1]map[int]bool
		for height := range source {
			source[height] = map[int]bool{}
			for id := range keys {
				source[height][id] = rng.IntN(2) == 0
			}
		}

		f := newRangeFixture(t)
		var latest [keys]int
		var isCovered [keys]bool
		for range 8 {
			height, from, isRange := 1+rng.IntN(heights), rng.IntN(keys), rng.IntN(3) > 0
			to := from + 1 + rng.IntN(keys-from)
			f.Millis++
			f.quote(height, from, to, isRange, source[height])
			for id := from; id < to; id++ {
				latest[id], isCovered[id] = max(latest[id], height), isCovered[id] || isRange
			}

			for id, height := range latest {
				want := ""
				if height > 0 && source[height][id] {
					want = fmt.Sprint(height)
				}
				if got, err := f.lookUp(id); got != want || (err == nil) != (height > 0) {
					t.Fatalf("key %d is from block %q (%v), want %q of block %d", id, got, err, want, height)
				}
				if err := f.search(id, id+1); (err == nil) != isCovered[id] {
					t.Fatalf("a search of key %d: %v", id, err)
				}
			}
		}
	}
}

func TestRangesAreWrittenAsKeys(t *testing.T) {
	pair := []value.Type{value.TypeText, value.TypeInteger}
	tuple := func(text string, n int) []byte { return rowkey.Append(nil, rowkey.Text(text), rowkey.Int(int64(n))) }
	for _, bounds := range [][2]string{{"b", "c"}, {`["b"]`, `["c"]`}, {`["b",-1]`, `["c", 9]`}} {
		r, err := link.ParseRange(bounds[0], bounds[1], pair)
		must.Do(t, err)
		if r.Has(tuple("a", 9)) || !r.Has(tuple("b", -1)) || !r.Has(tuple("c", 9)) || r.Has(tuple("ca", 0)) {
			t.Errorf("%q is the range %x", bounds, r)
		}
	}
	for _, bounds := range [][2]string{{"c", "b"}, {`["b","x"]`, ""}, {"", `["b",1,2]`}, {"[]", ""}} {
		if r, err := link.ParseRange(bounds[0], bounds[1], pair); err == nil {
			t.Errorf("%q is the range %x", bounds, r)
		}
	}
	if _, err := link.ParseRange("1.5", "", []value.Type{value.TypeDecimal}); err == nil {
		t.Error("decimals have a range")
	}
}

// newRowsProof returns the proof of all orders of a table, in a block that the link does not know yet.
func newRowsProof(t *testing.T, rows int) *proofFixture {
	orders := contracttest.RemoteTable{Name: "orders", Columns: []string{"id", "item"}, KeyType: value.TypeText, Rows: map[string][]byte{}}
	var tuples [][]byte
	for i := range rows {
		tuples = append(tuples, contracttest.Tuple(fmt.Sprintf("%04d", i)))
		orders.Rows[string(tuples[i])] = contracttest.EncodeRow(t, cells{"item": "bolts"})
	}

	f := &proofFixture{}
	f.proof.Contents = orders.Prove(t, tuples...)
	f.proof.Keys, f.proof.Range = nil, link.RangeBelow(nil)
	f.head = contracttest.NewHeader(acmeLineage, f.proof.State.Root())
	f.trust = link.Trust{Key: owner.Public(), Branch: f.head.Branch}
	f.Ledger, _ = newEdition3(t, link.Ledger{Rules: editions.Of(editions.Edition3)}, f.trust)
	f.seal(owner, f.head)
	return f
}

func TestARangeMustBeProvenWhole(t *testing.T) {
	check := contracttest.Refusals(t, func(t *testing.T) *proofFixture { return newRowsProof(t, 300) }, (*proofFixture).follow)
	check("an empty range", "not a proof", func(f *proofFixture) { f.proof.Range.To = nil })
	check("keys besides", "not a proof", func(f *proofFixture) { f.proof.Keys = [][]byte{contracttest.Tuple("0001")} })
	check("no table", "not a proof", func(f *proofFixture) { f.proof.Table = "" })
	check("a missing leaf", "does not show these rows", func(f *proofFixture) {
		whole, err := f.proof.State.Open(f.head.State)
		must.Do(f.T, err)
		f.proof.State, err = link.ProveRange(f.T.Context(), whole, "orders", link.Range{To: contracttest.Tuple("0010")})
		must.Do(f.T, err)
	})
	check("too many rows", "at most 1000 rows", func(f *proofFixture) { *f = *newRowsProof(f.T, link.MaxRows+1) })

	f := newOwnerProof(t)
	f.proof = newRowsProof(t, 1).proof
	contracttest.Expect(t, f.follow(), "not a proof")
}

func (f *proofFixture) signRows(signers ...key.Private) {
	subject := lightclient.Subject{Lineage: acmeLineage, Block: object.Sum(f.head.Encode()), Table: "orders", Root: f.proof.State.Root()}
	f.proof.Statement = &lightclient.Statement{KeyRange: *link.RangeBelow(nil)}
	for _, signer := range signers {
		f.proof.Statement.Sign(subject, signer)
	}
}

// newStatement returns a statement of the owner about a block whose state has nothing to do with it.
func newStatement(t *testing.T) *proofFixture {
	f := newRowsProof(t, 2)
	f.head.State = object.Hash{7}
	f.seal(owner, f.head)
	f.signRows(owner)
	return f
}

func TestAStatementNeedsTheSignersThatALinkTrusts(t *testing.T) {
	const unsigned = "are not signed by"
	check := contracttest.Refusals(t, newStatement, (*proofFixture).follow)
	check("no statement", "does not show these rows", func(f *proofFixture) { f.proof.Statement = nil })
	check("nobody", unsigned, func(f *proofFixture) { f.signRows() })
	check("a stranger", unsigned, func(f *proofFixture) { f.signRows(stranger) })
	check("a stranger about the link's own block", unsigned, func(f *proofFixture) {
		must.Do(f.T, f.follow())
		f.signRows(stranger)
	})
	check("other rows", unsigned, func(f *proofFixture) { f.proof.State = newRowsProof(f.T, 1).proof.State })
	check("another block", unsigned, func(f *proofFixture) { f.seal(owner, contracttest.ChildOf(f.head)) })
	check("a wider range than it has signed", "not a proof", func(f *proofFixture) { f.proof.Statement.To = contracttest.Tuple("0001") })

	delegates := []key.Private{owner, stranger, key.FromSeed([key.SeedSize]byte{3}), key.FromSeed([key.SeedSize]byte{4})}
	byDelegates := func(f *proofFixture, signers int) {
		f.chain = chains.New(acmeLineage, delegates...)
		f.certify()
		f.trust = link.Trust{Delegates: f.proof.Finality.Claim().Delegates, Branch: f.head.Branch}
		f.signRows(delegates[:signers]...)
	}
	check("a quorum", "", func(f *proofFixture) { byDelegates(f, 3) })
	check("too few delegates", unsigned, func(f *proofFixture) { byDelegates(f, 2) })
	check("a delegate who poses as the owner", unsigned, func(f *proofFixture) {
		byDelegates(f, 3)
		must.Do(f.T, f.follow())
		f.proof.Finality = nil
		f.signRows(owner)
	})
}
