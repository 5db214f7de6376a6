package migration

import (
	"encoding/json"
	"slices"

	"aergo/repo/object"
	"aergo/table/operation"
)

// An Update describes a computed UPDATE outside a migration: one that derives values from the rows, and does
// not name these by key.
//
//	UPDATE items SET price = price / 100
//
// That may be a change of units, which all rows need, or a discount on today's items. Only a person knows, so
// a merge asks about the rows that it has missed. Otherwise its transactions are ordinary ones. The first
// carries it in object.ExtensionUpdates.
type Update struct {
	Table string   `json:"table"`           // its ID
	Sets  []string `json:"sets"`            // fields
	Reads []string `json:"reads,omitempty"` // the fields that it mentions; empty if it may read any
	// Statement is nil if it may hold a secret, is too long, or would not give the same values again.
	Statement *Statement `json:"statement,omitempty"`
}

// Encode returns u for table.Spec.
func (u Update) Encode() string {
	data, _ := json.Marshal(u) //nolint:errchkjson // it holds only texts and numbers
	return string(data)
}

// DecodeUpdate is the inverse of Encode.
func DecodeUpdate(encoded string) (u Update, ok bool) {
	err := json.Unmarshal([]byte(encoded), &u)
	return u, err == nil
}

// MayRead reports whether the outcome for a row may depend on a field.
func (u Update) MayRead(field string) bool {
	return len(u.Reads) == 0 || slices.Contains(u.Reads, field)
}

// Mentions reports whether a text occurs in the statement or a parameter.
func (u Update) Mentions(text string) bool { return u.Statement != nil && u.Statement.mentions(text) }

// MayHaveWritten reports whether some operations look like those of u on one row.
func (u Update) MayHaveWritten(ops []operation.Op) bool {
	isOther := func(op operation.Op) bool { return op.Table != u.Table || op.Code == operation.Define }
	if len(ops) == 0 || slices.ContainsFunc(ops, isOther) {
		return false
	}
	isMove := len(ops) > 1 && ops[0].Code == operation.Del && ops[1].Code == operation.Insert
	return isMove || !ops[0].MakesRow() && slices.ContainsFunc(u.Sets, ops[0].Writes)
}

// UpdatesExtension returns the extension for the updates of one transaction. If they do not fit, it has one
// for each table, without a statement.
func UpdatesExtension(all []Update) object.Extension {
	data, _ := json.Marshal(all) //nolint:errchkjson // it holds only texts and numbers
	if len(data) <= object.MaxExtensionBytes {
		return object.Extension{ID: object.ExtensionUpdates, Data: data}
	}
	var short []Update
	for _, u := range all {
		isListed := slices.ContainsFunc(short, func(x Update) bool { return x.Table == u.Table })
		if !isListed && len(short) < maxShortUpdates {
			short = append(short, Update{Table: u.Table, Sets: u.Sets[:min(len(u.Sets), 1)]})
		}
	}
	data, _ = json.Marshal(short) //nolint:errchkjson // likewise
	return object.Extension{ID: object.ExtensionUpdates, Data: data}
}

// maxShortUpdates is how many updates without statements always fit, even if their names need escapes.
const maxShortUpdates = 16

// ReadUpdates returns the updates among the extensions of a transaction.
func ReadUpdates(extensions []object.Extension) (all []Update) {
	data, has := object.FindExtension(extensions, object.ExtensionUpdates)
	if !has || json.Unmarshal(data, &all) != nil {
		return nil
	}
	return all
}
