package query

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/contract/link"
	"aergo/contract/refusals"
	"aergo/contract/rule"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/editions"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// ErrUnreliableQuote means that a query read a quoted row, a copy of a row of a linked ledger, that a
// contract function would not be allowed to read.
var ErrUnreliableQuote = problem.New("links.unreliable-quote", "query refused")

// quoteFlaws lists the rows that cannot be relied on in a quoted table, which holds copies of rows of a
// linked ledger. It is zero for other tables.
type quoteFlaws struct {
	frozen  string      // why all reads are refused; empty unless a link is frozen
	dropped []flawedKey // quoted from a dropped block; ascending
	deleted []flawedKey // deleted in the other ledger, and kept because rows refer to them; ascending
	hint    string      // for UnprovenRead.Hint

	// guard checks that a read of a quoted table is covered by proofs, by the same rules that apply to reads
	// by contract functions. It is nil if proofs from the other ledger cover the whole table, or if the
	// edition has no proofs for ranges of keys.
	guard *vm.TableGuard
}

type flawedKey struct {
	tuple []byte
	text  string
}

// findFlawed returns the first element of keys, a sorted list, whose key k satisfies from <= k < to. It
// returns nil if there is no such element. If the argument to is nil, there is no upper bound.
func findFlawed(keys []flawedKey, from, to []byte) *flawedKey {
	at, _ := slices.BinarySearchFunc(keys, from, func(k flawedKey, from []byte) int { return bytes.Compare(k.tuple, from) })
	if at == len(keys) || to != nil && bytes.Compare(keys[at].tuple, to) >= 0 {
		return nil
	}
	return &keys[at]
}

// CheckQuotes checks a search for the encoded keys from <= key < to in a table that holds copies of a linked
// ledger's rows. A nil to means no upper bound. The error wraps ErrUnreliableQuote if the link is frozen, or
// if one of these rows was copied from a block that the other ledger has since dropped. Any other reason for
// which a contract function would be refused is only recorded in the context's QuoteLog.
func (t *TableReader) CheckQuotes(ctx context.Context, from, to []byte) error {
	return t.checkQuotes(ctx, from, to, func(guard *vm.TableGuard) (string, error) {
		if end := tightEnd(to); bytes.Compare(from, end) < 0 {
			return guard.CheckSearch(from, end)
		}
		return "", nil
	})
}

// CheckQuote is CheckQuotes for one encoded key.
func (t *TableReader) CheckQuote(ctx context.Context, tuple []byte) error {
	if !strings.Contains(t.id, ".") {
		return nil
	}
	return t.checkQuotes(ctx, tuple, append(slices.Clip(tuple), 0), func(guard *vm.TableGuard) (string, error) {
		return guard.CheckRow(tuple)
	})
}

// partlyQuotedRows is the minimum number of rows that a query planner assumes for a table that is copied from
// a linked ledger, unless proofs cover the whole table.
const partlyQuotedRows = 1 << 16

// EstimateRows returns the number of rows that a query planner should assume, and reports whether that is
// exact. A table that is copied from a linked ledger counts as large unless proofs cover all of it. A join
// then looks its rows up by key instead of scanning it: proofs may cover these keys, but they do not cover a
// full scan.
func (t *TableReader) EstimateRows(ctx context.Context) (n uint64, isExact bool, err error) {
	if n, err = t.Count(ctx, nil, nil); err != nil {
		return 0, false, err
	}
	if err := t.loadQuoteFlaws(ctx); err != nil {
		return 0, false, err
	}
	if f := t.flaws; f.frozen != "" || f.guard != nil || len(f.dropped)+len(f.deleted) > 0 {
		return max(n, partlyQuotedRows), false, nil
	}
	return n, true, nil
}

func (t *TableReader) loadQuoteFlaws(ctx context.Context) (err error) {
	if t.flaws == nil {
		t.flaws, err = t.readQuoteFlaws(ctx)
	}
	return err
}

func (t *TableReader) checkQuotes(ctx context.Context, from, to []byte, ask func(*vm.TableGuard) (string, error)) (err error) {
	name, _, isQualified := strings.Cut(t.id, ".")
	if !isQualified {
		return nil
	}
	if err := t.loadQuoteFlaws(ctx); err != nil {
		return err
	}

	const otherwise = "; aergo ls shows the rows as they are"
	if frozen := t.flaws.frozen; frozen != "" {
		return hint.With(fmt.Errorf("%w: %s", ErrUnreliableQuote, frozen), link.Hint(frozen)+otherwise)
	}
	if k := findFlawed(t.flaws.dropped, from, to); k != nil {
		return hint.With(fmt.Errorf("%w: %s: %s/%s", ErrUnreliableQuote, link.Dropped, t.id, k.text),
			"run aergo quote "+name+" to renew its quotes"+otherwise)
	}

	log, reason := quoteLogOf(ctx), ""
	if log == nil {
		return nil
	}
	if k := findFlawed(t.flaws.deleted, from, to); k != nil {
		reason = fmt.Sprintf("%s: %s/%s", link.Gone, t.id, k.text)
	} else if t.flaws.guard != nil {
		reason, err = ask(t.flaws.guard)
	}
	if reason != "" {
		log.add(UnprovenRead{Table: t.id, Reason: reason, Hint: t.flaws.hint})
	}
	return err
}

// tightEnd converts the upper bound of a search to the form that is used for the proven key ranges of a
// linked ledger. To bound the keys that begin with given components, a query uses rowkey.PrefixEnd, while a
// proven range appends the byte 0xff. No key lies between the two bounds.
func tightEnd(to []byte) []byte {
	if len(to) == 0 {
		return link.RangeBelow(nil).To
	}
	if to[len(to)-1] == 0 {
		return to
	}

	const maxCarryBytes = 16 // beyond this, the bound stays as it is, which only widens the search
	prefix := slices.Clone(to)
	prefix[len(prefix)-1]--
	for range maxCarryBytes {
		_, err := rowkey.Decode(prefix)
		prefix = append(prefix, 0xff)
		if err == nil {
			return prefix
		}
	}
	return to
}

// readQuoteFlaws finds out which of the table's rows are unreliable copies from a linked ledger. It reads the
// system tables of links and quotes.
func (t *TableReader) readQuoteFlaws(ctx context.Context) (*quoteFlaws, error) {
	flaws := &quoteFlaws{}
	name, remoteTable, isQualified := strings.Cut(t.id, ".")
	if !isQualified || t.Schema == nil || t.repo.CheckCanRead(link.Table) != nil || t.repo.CheckCanRead(link.QuotesTable) != nil {
		return flaws, nil
	}
	if rules := rule.Of(t.id, t.Schema); rules == nil || rules.By != link.Contract {
		return flaws, nil
	}
	linked, _, err := t.tree.Get(ctx, rowkey.RowFromEncoded(link.Table, rowkey.Append(nil, rowkey.Text(name))))
	if err != nil {
		return nil, err
	}
	if enc, ok := table.Lookup(linked, "frozen"); ok {
		flaws.frozen = fmt.Sprintf("link %s %s: %s", name, link.IsFrozen, value.AppendPlain(nil, enc))
		return flaws, nil
	}

	if enc, ok := table.Lookup(linked, "kind"); ok {
		flaws.hint = adviseSearchByKey(string(value.AppendPlain(nil, enc)), name, remoteTable)
	}
	if err := t.openGuard(ctx, flaws); err != nil {
		return nil, err
	}
	return flaws, t.readFlawedKeys(ctx, name, remoteTable, flaws)
}

// openGuard creates the [vm.TableGuard] that checks reads of the table against the proofs from a linked
// ledger. If these proofs do not cover a scan of the whole table, it sets flaws.guard, so that each read is
// checked.
func (t *TableReader) openGuard(ctx context.Context, flaws *quoteFlaws) error {
	runtime, ok := t.snapshot.Ledger.Runtime.(*vm.Runtime)
	if !ok || !t.hasProvenSearches() || t.repo.CheckCanRead(link.RangesTable) != nil || t.repo.CheckCanRead(link.SplitsTable) != nil {
		return nil
	}
	next := t.snapshot.Next
	next.Now = max(next.Now, t.repo.Now())
	guard, err := runtime.GuardOf(branch.NewOverlay(ctx, runtime, t.tree).WithBlock(next), t.id)
	if guard == nil {
		return err
	}

	why, err := guard.CheckSearch(nil, link.RangeBelow(nil).To)
	if refusals.Frozen.Matches(why) { // a link on the table's route is frozen
		flaws.frozen = why
	} else if why != "" {
		flaws.guard = guard
	}
	return err
}

func (t *TableReader) hasProvenSearches() bool {
	return editions.Of(t.snapshot.Ledger.Edition).CompleteQuotes
}

// readFlawedKeys finds the keys whose quoted rows are unreliable. It stores in flaws.dropped the keys that
// were quoted from a block which the other ledger has since dropped. It stores in flaws.deleted the keys
// whose rows the other ledger has deleted, but this ledger still keeps.
func (t *TableReader) readFlawedKeys(ctx context.Context, name, remoteTable string, flaws *quoteFlaws) error {
	from, to := link.RangeBelow(rowkey.Append(nil, rowkey.Text(name), rowkey.Text(remoteTable))).StateKeys(link.QuotesTable)
	yes := value.AppendBool(nil, true)
	err := t.tree.Range(ctx, from, to, func(quoteKey, row []byte) error {
		dropped, _ := table.Lookup(row, "dropped")
		present, _ := table.Lookup(row, "present")
		isDropped := bytes.Equal(dropped, yes)
		if !isDropped && (bytes.Equal(present, yes) || !t.hasProvenSearches()) {
			return nil
		}
		k, err := t.parseQuotedKey(quoteKey[len(from):])
		if err != nil {
			return err
		}
		if isDropped {
			flaws.dropped = append(flaws.dropped, k)
			return nil
		}

		_, exists, err := t.tree.Get(ctx, rowkey.RowFromEncoded(t.id, k.tuple))
		if exists {
			flaws.deleted = append(flaws.deleted, k)
		}
		return err
	})

	byTuple := func(a, b flawedKey) int { return bytes.Compare(a.tuple, b.tuple) }
	slices.SortFunc(flaws.dropped, byTuple)
	slices.SortFunc(flaws.deleted, byTuple)
	return err
}

// parseQuotedKey converts an encoded row_key of aergo.quotes to a key of the quoted table.
func (t *TableReader) parseQuotedKey(encoded []byte) (flawedKey, error) {
	comps, err := rowkey.Decode(encoded)
	if err != nil {
		return flawedKey{}, err
	}
	types, text := KeyTypesOf(t.Schema), comps[0].String()
	if len(types) > 1 || types[0] != value.TypeAny && types[0] != value.TypeBytes {
		comps, err = keytext.Parse(text, types)
	}
	return flawedKey{tuple: rowkey.Append(nil, comps...), text: text}, err
}
