package filetext

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/format/datamerge"
	"aergo/repo/object"
)

// ReordersHeadings reports whether a CSV file has its columns in another order at one commit than at another.
func ReordersHeadings(ctx context.Context, r Repository, name Name, from, to object.Hash) (bool, error) {
	before, err := listHeadings(ctx, r, name, from.String())
	if err != nil {
		return false, err
	}
	after, err := listHeadings(ctx, r, name, to.String())
	if err != nil {
		return false, err
	}
	before = slices.DeleteFunc(before, func(field string) bool { return !slices.Contains(after, field) })
	after = slices.DeleteFunc(after, func(field string) bool { return !slices.Contains(before, field) })
	return !slices.Equal(before, after), nil
}

// ExchangesHeadings is like ReordersHeadings, but is true only if the values have stayed in their places.
func ExchangesHeadings(ctx context.Context, r Repository, name Name, from, to object.Hash) (bool, error) {
	if is, err := ReordersHeadings(ctx, r, name, from, to); !is {
		return false, err
	}
	before, err := ReadWithRows(ctx, r, name, from.String())
	if err != nil {
		return false, err
	}
	after, err := ReadWithRows(ctx, r, name, to.String())
	if err != nil {
		return false, err
	}
	opts, err := mergeOptions(before, after)
	if err != nil {
		return false, err
	}
	is, err := datamerge.ExchangesHeadings("file."+name.Format, before.Data, after.Data, opts)
	if err != nil {
		return false, fmt.Errorf("%w: %w", ErrNoText, err)
	}
	return is, nil
}

// listHeadings returns the stored fields of a file's columns, in the order that its form has at a revision.
func listHeadings(ctx context.Context, r Repository, name Name, rev string) ([]string, error) {
	file, err := name.At(ctx, r, rev)
	if err != nil {
		return nil, err
	}
	schema, err := r.Schema(ctx, name.Table, rev)
	if err != nil {
		return nil, err
	}
	f, err := ReadForm(ctx, r, file.Row)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), ErrNoText)
	}
	if schema == nil {
		return nil, ErrNoText
	}
	return SharedColumns(f, schema), nil
}
