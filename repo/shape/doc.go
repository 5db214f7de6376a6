// Package shape defines the JSON form of results about rows and history, so that aergo --json and the HTTP
// gateway produce the same output. These types are a stable interface: they are documented in
// cmd/aergo/commands/JSON.md and only ever gain fields.
//
// The package converts the results of package repo, and does no I/O. The results of most commands that modify
// a repository are defined in cmd/aergo.
package shape

import (
	"encoding/hex"
	"encoding/json"
	"fmt"

	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Key returns the JSON of a row's key, or null for an empty key.
func Key(comps []rowkey.Component) json.RawMessage {
	if len(comps) == 0 {
		return json.RawMessage("null")
	}
	return keytext.AppendJSON(nil, comps)
}

// Value returns the JSON of a field's encoded value, or null if there is no value.
func Value(enc []byte) json.RawMessage { return value.AppendJSON(nil, enc) }

// Optional returns a pointer to h, or nil if h is zero.
func Optional(h object.Hash) *object.Hash {
	if h.IsZero() {
		return nil
	}
	return &h
}

// TxID formats a transaction's id with its batch's full hash, which is unambiguous in every repository.
func TxID(t repo.TxID) string { return fmt.Sprintf("%s.%d", t.Batch, t.Index) }

// PublicKey returns an identity's key in hex.
func PublicKey(id object.Identity) string { return hex.EncodeToString(id.Key[:]) }

// mapSlice applies shape to each element of list. The result is never nil, so JSON has [] and not null.
func mapSlice[T, S any](list []T, shape func(T) S) []S {
	return lists.Map(list, shape)
}

// mapOrNil is like mapSlice, but returns nil for an empty list.
func mapOrNil[T, S any](list []T, shape func(T) S) []S {
	if len(list) == 0 {
		return nil
	}
	return mapSlice(list, shape)
}

// cloneNonNil returns a copy of a list that is never nil.
func cloneNonNil[T any](elements []T) []T { return append([]T{}, elements...) }
