package query

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/contract/link"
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

// ErrUnreliableQuote says that a query reads a quoted row which a function could not read either.
var ErrUnreliableQuote = problem.New("links.unreliable-quote", "query refused")

// quoteFlaws says which rows of a quoted table cannot be relied on. It is zero for other tables.
type quoteFlaws struct {
	frozen  string      // the refusal of all reads; empty unless a link is frozen
	dropped []flawedKey // quoted from a dropped block; ascending
	gone    []flawedKey // deleted in the other ledger, and kept because rows refer to them; ascending
	hint    string      // for UnprovenRead.Hint

	// guard judges a read as that of a function. It is nil if the whole table is proven, or if the edition
	// has no proofs of searches.
	guard *vm.TableGuard
}

type flawedKey struct {
	tuple []byte
	text  string
}

// findFlawed returns the first key with from <= key < to, or nil. A nil to is the end.
func findFlawed(keys []flawedKey, from, to []byte) *flawedKey {
	at, _ := slices.BinarySearchFunc(keys, from, func(k flawedKey, from []byte) int { return bytes.Compare(k.tuple, from) })
	if at == len(keys) || to != nil && bytes.Compare(keys[at].tuple, to) >= 0 {
		return nil
	}
	return &keys[at]
}

// CheckQuotes judges a search of a quoted table for the encoded keys from <= key < to. A nil to is the end.
// If the link is frozen, or one of these keys is quoted from a dropped block, the error wraps
// ErrUnreliableQuote. If a function would be refused for another reason, the context's QuoteLog gets that.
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

// partlyQuotedRows is the least size that a planner assumes for a table that is not proven as a whole.
const partlyQuotedRows = 1 << 16

// EstimateRows returns the number of rows that a planner should assume, and reports whether that is exact. A
// quoted table that is not proven as a whole counts as large. A join then looks its rows up by key, which
// may be proven, instead of reading them all, which cannot be.
func (t *TableReader) EstimateRows(ctx context.Context) (n uint64, isExact bool, err error) {
	if n, err = t.Count(ctx, nil, nil); err != nil {
		return 0, false, err
	}
	if err := t.loadQuoteFlaws(ctx); err != nil {
		return 0, false, err
	}
	if f := t.flaws; f.frozen != "" || f.guard != nil || len(f.dropped)+len(f.gone) > 0 {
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
		return hint.With(fmt.Errorf("%w: %s", ErrUnreliableQuote, frozen), link.Hint(" "+frozen)+otherwise)
	}
	if k := findFlawed(t.flaws.dropped, from, to); k != nil {
		return hint.With(fmt.Errorf("%w: %s: %s/%s", ErrUnreliableQuote, link.Dropped, t.id, k.text),
			"run aergo quote "+name+" to renew its quotes"+otherwise)
	}

	log, reason := quoteLogOf(ctx), ""
	if log == nil {
		return nil
	}
	if k := findFlawed(t.flaws.gone, from, to); k != nil {
		reason = fmt.Sprintf("%s: %s/%s", link.Gone, t.id, k.text)
	} else if t.flaws.guard != nil {
		reason, err = ask(t.flaws.guard)
	}
	if reason != "" {
		log.add(UnprovenRead{Table: t.id, Reason: reason, Hint: t.flaws.hint})
	}
	return err
}

// tightEnd returns the end of a search as quoted ranges write it. A query ends the keys that begin with some
// components by rowkey.PrefixEnd, and a quoted range by the byte ff behind them. No key lies between the two.
func tightEnd(to []byte) []byte {
	if len(to) == 0 {
		return link.RangeBelow(nil).To
	}
	if to[len(to)-1] == 0 {
		return to
	}

	const maxCarryBytes = 16 // with more, a search only seems wider than it is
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

// readQuoteFlaws reads what the tables of links say about a table of a link.
func (t *TableReader) readQuoteFlaws(ctx context.Context) (*quoteFlaws, error) {
	flaws := &quoteFlaws{}
	name, there, isQualified := strings.Cut(t.id, ".")
	if !isQualified || t.Schema == nil || t.in.CheckCanRead(link.Table) != nil || t.in.CheckCanRead(link.QuotesTable) != nil {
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
		flaws.hint = adviseSearchByKey(string(value.AppendPlain(nil, enc)), name, there)
	}
	if err := t.openGuard(ctx, flaws); err != nil {
		return nil, err
	}
	return flaws, t.readFlawedKeys(ctx, name, there, flaws)
}

// openGuard asks the table's guard about the whole table, and keeps it in flaws if that is not proven.
func (t *TableReader) openGuard(ctx context.Context, flaws *quoteFlaws) error {
	runtime, ok := t.at.Ledger.Runtime.(*vm.Runtime)
	if !ok || !t.hasProvenSearches() || t.in.CheckCanRead(link.RangesTable) != nil || t.in.CheckCanRead(link.SplitsTable) != nil {
		return nil
	}
	next := t.at.Next
	next.Now = max(next.Now, t.in.Now())
	guard, err := runtime.GuardOf(branch.NewOverlay(ctx, runtime, t.tree).WithBlock(next), t.id)
	if guard == nil {
		return err
	}

	why, err := guard.CheckSearch(nil, link.RangeBelow(nil).To)
	if strings.Contains(why, " "+link.IsFrozen+": ") { // a link on its route
		flaws.frozen = why
	} else if why != "" {
		flaws.guard = guard
	}
	return err
}

func (t *TableReader) hasProvenSearches() bool {
	return editions.Of(t.at.Ledger.Edition).CompleteQuotes
}

// readFlawedKeys lists the dropped and the gone rows in flaws.
func (t *TableReader) readFlawedKeys(ctx context.Context, name, there string, flaws *quoteFlaws) error {
	from, to := link.RangeBelow(rowkey.Append(nil, rowkey.Text(name), rowkey.Text(there))).StateKeys(link.QuotesTable)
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
			flaws.gone = append(flaws.gone, k)
		}
		return err
	})

	byTuple := func(a, b flawedKey) int { return bytes.Compare(a.tuple, b.tuple) }
	slices.SortFunc(flaws.dropped, byTuple)
	slices.SortFunc(flaws.gone, byTuple)
	return err
}

// parseQuotedKey returns the key of the table that an encoded row_key of aergo.quotes stands for.
func (t *TableReader) parseQuotedKey(encoded []byte) (flawedKey, error) {
	comps, err := rowkey.Decode(encoded)
	if err != nil {
		return flawedKey{}, err
	}
	types := make([]value.Type, len(t.Schema.Key))
	for i, column := range t.Schema.Key {
		c, _ := t.Schema.Column(column)
		types[i] = c.Type
	}

	text := comps[0].String()
	if len(types) > 1 || types[0] != value.TypeAny && types[0] != value.TypeBytes {
		comps, err = keytext.Parse(text, types)
	}
	return flawedKey{tuple: rowkey.Append(nil, comps...), text: text}, err
}
