package contracttest

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"aergo/contract/link"
	"aergo/contract/rule"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// RemoteTable describes the table of a simulated linked ledger that has only this one table.
type RemoteTable struct {
	Name     string
	Columns  []string          // the first is the key
	KeyType  value.Type        // the other columns take any value
	ClosedBy string            // the contract that closes the table; empty if it is open
	NewName  string            // set if the table has been renamed, which needs edition 3
	Rows     map[string][]byte // encoded rows by their encoded keys
}

// Tuple returns the encoding of a key that consists of a single text.
func Tuple(key string) []byte { return rowkey.Append(nil, rowkey.Text(key)) }

// EncodeRow encodes cells as a row of the state tree.
func EncodeRow(t *testing.T, cells Cells) []byte {
	var fields []value.Field
	for name, v := range cells {
		enc, err := Value(v).Append(nil)
		must.Do(t, err)
		fields = append(fields, value.Field{Name: name, Enc: enc})
	}
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	row, err := table.AppendRow(nil, fields)
	must.Do(t, err)
	return row
}

func (r *RemoteTable) encodeSchema(t *testing.T) []byte {
	s := &table.Schema{Key: r.Columns[:1]}
	for i, name := range r.Columns {
		s.Columns = append(s.Columns, table.Column{Name: name, Type: value.TypeAny, Position: uint64(i)})
	}
	s.Columns[0].Type = r.KeyType

	if r.ClosedBy != "" {
		s.Rules = append(s.Rules, (&rule.Rule{ID: table.ClosedRule, Kind: rule.Closed, By: r.ClosedBy}).Field())
	}
	fields := s.Fields()
	if r.NewName != "" {
		fields = append(fields, value.Field{Name: table.NameField, Enc: value.AppendText(nil, r.NewName)})
		slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	}
	row, err := table.AppendRow(nil, fields)
	must.Do(t, err)
	return row
}

// Prove builds a state that holds the table, and proves the rows of some encoded keys in it.
func (r *RemoteTable) Prove(t *testing.T, tuples ...[]byte) link.Contents {
	schemaKey, err := rowkey.Schema(r.Name)
	must.Do(t, err)
	edits := []state.Edit{{Key: schemaKey, Value: r.encodeSchema(t)}}
	for tuple, row := range r.Rows {
		edits = append(edits, state.Edit{Key: rowkey.RowFromEncoded(r.Name, []byte(tuple)), Value: row})
	}
	slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })

	nodes := state.NewOverlay(nil)
	root, err := state.WriteEmpty(nodes)
	must.Do(t, err)
	tree, err := state.New(nodes, root).Update(t.Context(), nodes, edits, 1)
	must.Do(t, err)

	keys := [][]byte{schemaKey}
	for _, tuple := range tuples {
		keys = append(keys, rowkey.RowFromEncoded(r.Name, tuple))
	}
	proof, err := tree.Prove(t.Context(), keys...)
	must.Do(t, err)
	return link.Contents{Table: r.Name, Keys: tuples, State: proof}
}

// NewHeader returns the header of block 5 of another ledger, in an edition that has built-in contracts.
func NewHeader(lineage, stateRoot object.Hash) *object.Header {
	edition := object.Extension{ID: object.ExtensionEdition, Critical: true, Data: object.AppendUint(nil, uint64(link.Edition))}
	return &object.Header{
		Lineage: lineage, Branch: object.Hash{0xbb}, Height: 5, TimeMillis: 5000, Parent: object.Hash{4}, State: stateRoot,
		Extensions: []object.Extension{edition},
	}
}

// ChildOf returns the header of the next block.
func ChildOf(parent *object.Header) *object.Header {
	child := *parent
	child.Parent = object.Sum(parent.Encode())
	child.Height++
	child.TimeMillis += 1000
	return &child
}
