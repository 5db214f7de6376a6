package erase

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"aergo/branch/erasure"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

var errReasonHasValue = hint.With(fmt.Errorf("nothing was erased: the reason repeats the value%.0w", ErrReason),
	"give another --reason, since it stays in the history")

// listTexts returns the texts that must be gone once the values that d has found for a request are erased.
//
// The key of a deleted row is among them, if all of the row is erased. Such a request also takes values like
// a city or a status, which say nothing about the row in other places. These are left out if another row has
// the same single word in the column, or two rows have the same longer text.
func (d *redaction) listTexts(ctx context.Context, r *plumbing.Repository, req Request) (texts []string, _ error) {
	if d.Table == query.TrackedFilesTable { // its values are formats
		return nil, nil
	}
	now, err := query.StateAt(ctx, r, "HEAD")
	if err != nil {
		return nil, err
	}
	others := map[[2]string]int{} // by field and value
	for _, f := range d.found {
		others[[2]string{f.Name, string(f.Enc)}] = 0
	}
	if len(req.Fields) == 0 {
		if texts, err = d.listKeyTexts(ctx, now); err != nil {
			return nil, err
		}
		prefix := rowkey.TablePrefix(d.Table)
		err := now.Tree.Range(ctx, prefix, rowkey.PrefixEnd(prefix), func(_, row []byte) error {
			for name, enc := range table.Fields(row) {
				if n, isErased := others[[2]string{string(name), string(enc)}]; isErased {
					others[[2]string{string(name), string(enc)}] = n + 1
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}

	for _, f := range d.found {
		text, n := string(value.AppendPlain(nil, f.Enc)), others[[2]string{f.Name, string(f.Enc)}]
		isOneWord := !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) })
		if n == 0 || n == 1 && !isOneWord {
			texts = append(texts, text)
		}
	}
	texts = slices.DeleteFunc(texts, func(text string) bool { return !isDistinctive(text) })
	if newMatcher(texts, true).inString(erasure.Text(req.Reason)) {
		return nil, errReasonHasValue
	}
	return texts, nil
}

// listKeyTexts returns the parts of the row's key, unless the row still exists or aergo has made the key up.
func (d *redaction) listKeyTexts(ctx context.Context, now query.Snapshot) (texts []string, _ error) {
	_, exists, err := now.Tree.Get(ctx, d.key)
	if err != nil {
		return nil, err
	}
	schema, err := now.Schemas(ctx).Of(d.Table)
	if err != nil {
		return nil, err
	}
	if exists || schema != nil && (hiddenkey.Is(schema.Key) || slices.Contains(schema.Key, query.LinePlaceColumn)) {
		return nil, nil
	}
	parts, err := rowkey.Decode(d.Tuple)
	return lists.Map(parts, rowkey.Component.String), err
}
