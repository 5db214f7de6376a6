package link

import (
	"context"
	"fmt"
	"slices"

	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/value"
)

// ParseRange returns the range of keys from first to last inclusive, given the types of the key's columns.
// Both are in command-line syntax, and may omit trailing values. An empty bound leaves that end of the range
// open.
func ParseRange(first, last string, types []value.Type) (r Range, err error) {
	if r.From, err = parseBound(first, types); err != nil {
		return r, err
	}
	if r.To, err = parseBound(last, types); err != nil {
		return r, err
	}

	r.To = RangeBelow(r.To).To
	if r.IsEmpty() {
		return r, inputerr.New(inputerr.ErrSyntax, "key %s comes after key %s", inputerr.Abbreviate(first), inputerr.Abbreviate(last))
	}
	return r, nil
}

func parseBound(text string, types []value.Type) ([]byte, error) {
	if text == "" {
		return nil, nil
	}

	var comps []rowkey.Component
	list, err := value.ParseJSON([]byte(text))
	if err == nil && len(types) != 1 && value.KindOf(list) == value.KindList {
		types = types[:min(len(slices.Collect(value.Elements(list))), len(types))]
		comps, err = keytext.FromJSON(types, list)
	} else {
		types = types[:min(1, len(types))]
		comps, err = keytext.Parse(text, types)
	}
	if err != nil {
		return nil, err
	}

	if slices.Contains(types, value.TypeDecimal) {
		return nil, inputerr.New(inputerr.ErrType, "keys of decimals are not stored in their order, so they have no ranges")
	}
	return rowkey.Encode(comps...)
}

// maxProvenRows is the maximum number of rows that ProveRange collects before it knows the proof's size.
const maxProvenRows = 1 << 20

// ProveRange returns the proof of a table's schema, and of all its rows in a range. The error wraps
// state.ErrTooLarge if there are too many.
func ProveRange(ctx context.Context, tree state.Tree, table string, r Range) (state.Proof, error) {
	schema, err := rowkey.Schema(table)
	if err != nil {
		return state.Proof{}, err
	}

	from, to := r.StateKeys(table)
	keys := [][]byte{schema, from, to}
	err = tree.Range(ctx, from, to, func(k, _ []byte) error {
		keys = append(keys, append([]byte{}, k...))
		if len(keys) > maxProvenRows {
			return fmt.Errorf("proof: %w of %d rows", state.ErrTooLarge, maxProvenRows)
		}
		return nil
	})
	if err != nil {
		return state.Proof{}, err
	}
	return tree.Prove(ctx, keys...)
}
