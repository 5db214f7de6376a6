package bitcoin

import (
	"slices"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/witness"
)

// Unspent is the table of unspent outputs. Only witnesses can state its rows.
const Unspent = "unspent"

// UnspentTable returns the columns of Unspent. A row has all unspent outputs of one script as of one block,
// so a later quote replaces the whole set, and no spent output stays behind.
func UnspentTable() *lang.Table {
	return &lang.Table{Name: Unspent, Key: []string{"script"}, Columns: link.Columns(
		"script text", "satoshis integer", "count integer", "outputs list", "height integer",
	)}
}

// checkUnspent returns the rows of a statement about unspent outputs in a confirmed block.
func checkUnspent(c *builtin.Call, l *link.Link, statement []byte) (*link.Facts, error) {
	h, err := openHeaders(c, l)
	if err != nil {
		return nil, err
	}
	o, err := witness.CertifiedObservation(c, l, h.trust, statement)
	if err != nil {
		return nil, err
	}
	if t := UnspentTable(); o.Rows.Table.Name != t.Name || !slices.Equal(o.Rows.Table.Columns, t.Columns) {
		return nil, lang.Refuse("the statement is not about unspent outputs")
	}

	e, err := h.entry(o.ID.String())
	if err != nil {
		return nil, err
	}
	if ok, err := h.isConfirmed(e); err != nil {
		return nil, err
	} else if !ok {
		return nil, lang.Refuse("the block of the statement is not confirmed: link %s is at height %d", l.Name, l.Height)
	}
	return &link.Facts{Block: e.Block(), Table: o.Rows.Table, Rows: o.Rows.Rows}, nil
}
