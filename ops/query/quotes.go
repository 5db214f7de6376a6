package query

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/link"
	"aergo/contract/rule"
	"aergo/internal/hint"
	"aergo/internal/problem"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// ErrUnreliableQuote says that a query reads a quoted row which a function could not read either.
var ErrUnreliableQuote = problem.New("links.unreliable-quote", "query refused")

// quoteFlaws says which rows of a quoted table a query must not read.
type quoteFlaws struct {
	frozen  string       // why the link is; empty if it is not
	dropped []droppedKey // ascending
}

type droppedKey struct {
	tuple []byte
	text  string
}

// CheckQuotes refuses a search for the encoded keys from <= key < to, as a function's would be refused, if
// the table is quoted and its link is frozen, or one of these keys is quoted from a dropped block. A nil to
// is the end. The error wraps ErrUnreliableQuote.
func (t *TableReader) CheckQuotes(ctx context.Context, from, to []byte) (err error) {
	name, there, isQualified := strings.Cut(t.id, ".")
	if !isQualified {
		return nil
	}
	if t.flaws == nil {
		if t.flaws, err = t.readQuoteFlaws(ctx, name, there); err != nil {
			return err
		}
	}

	var words string
	dropped := t.flaws.dropped
	at, _ := slices.BinarySearchFunc(dropped, from, func(k droppedKey, from []byte) int { return bytes.Compare(k.tuple, from) })
	switch {
	case t.flaws.frozen != "":
		words = fmt.Sprintf("link %s %s: %s", name, link.IsFrozen, t.flaws.frozen)
	case at < len(dropped) && (to == nil || bytes.Compare(dropped[at].tuple, to) < 0):
		words = fmt.Sprintf("%s: %s/%s", link.Dropped, t.id, dropped[at].text)
	default:
		return nil
	}

	advice := "run aergo quote " + name + " to renew its quotes"
	if t.flaws.frozen != "" {
		advice = link.Hint(" " + words)
	}
	return hint.With(fmt.Errorf("%w: %s", ErrUnreliableQuote, words), advice+"; aergo ls shows the rows as they are")
}

// CheckQuote is CheckQuotes for one encoded key.
func (t *TableReader) CheckQuote(ctx context.Context, tuple []byte) error {
	if !strings.Contains(t.id, ".") {
		return nil
	}
	return t.CheckQuotes(ctx, tuple, append(slices.Clip(tuple), 0))
}

// readQuoteFlaws reads what the tables of links say about a table of a link.
func (t *TableReader) readQuoteFlaws(ctx context.Context, name, there string) (*quoteFlaws, error) {
	flaws := &quoteFlaws{}
	if t.Schema == nil || t.in.CheckCanRead(link.Table) != nil || t.in.CheckCanRead(link.QuotesTable) != nil {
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
		flaws.frozen = string(value.AppendPlain(nil, enc))
		return flaws, nil
	}

	types := make([]value.Type, len(t.Schema.Key))
	for i, column := range t.Schema.Key {
		c, _ := t.Schema.Column(column)
		types[i] = c.Type
	}
	from, to := link.RangeBelow(rowkey.Append(nil, rowkey.Text(name), rowkey.Text(there))).StateKeys(link.QuotesTable)
	yes := value.AppendBool(nil, true)
	err = t.tree.Range(ctx, from, to, func(k, row []byte) error {
		if enc, _ := table.Lookup(row, "dropped"); !bytes.Equal(enc, yes) {
			return nil
		}
		comps, err := rowkey.Decode(k[len(from):])
		if err != nil {
			return err
		}

		text := comps[0].String()
		if len(types) > 1 || types[0] != value.TypeAny && types[0] != value.TypeBytes {
			if comps, err = keytext.Parse(text, types); err != nil {
				return err
			}
		}
		flaws.dropped = append(flaws.dropped, droppedKey{tuple: rowkey.Append(nil, comps...), text: text})
		return nil
	})
	slices.SortFunc(flaws.dropped, func(a, b droppedKey) int { return bytes.Compare(a.tuple, b.tuple) })
	return flaws, err
}
