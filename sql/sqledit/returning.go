package sqledit

import (
	"bytes"
	"slices"

	rowkey "aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/sql/sqlquery"
	"aergo/table/value"
)

// noteReturned records a row for the statement's RETURNING clause, by the key that the row has after the
// statement.
func (x *executor) noteReturned(st *dialect.Statement, t target, key []rowkey.Component) error {
	if !st.Returns() {
		return nil
	}
	if st.Verb() != dialect.Delete { // the keys of a DELETE already come from the table
		var err error
		if key, _, err = x.script.Find(t.id, key); err != nil {
			return err
		}
	}

	var tuple []byte
	for _, part := range key {
		tuple = rowkey.Append(tuple, part)
	}
	x.returnedKeys = append(x.returnedKeys, tuple)
	return nil
}

// answerReturning emits the RETURNING rows of a statement that has run. It reads the rows back, so that they
// show the stored values, and emits them in the order in which they were written. It emits nothing until it
// has read all of them.
func (x *executor) answerReturning(st *dialect.Statement) error {
	if st.Verb() != dialect.Delete {
		x.refresh()
	}
	keys := slices.CompactFunc(slices.SortedFunc(slices.Values(x.returnedKeys), bytes.Compare), bytes.Equal)

	var columns []sqlquery.Column
	rows := map[string][][]byte{}
	err := x.queries.Answer(st.Returning(keys), func(row sqlquery.Row) error {
		if row.Columns != nil {
			columns = row.Columns[:len(row.Columns)-1]
			return nil
		}
		tuple, _ := value.AsBytes(row.Values[len(columns)])
		rows[string(tuple)] = cloneValues(row.Values[:len(columns)])
		return nil
	})
	if err != nil {
		return err
	}

	if err := x.fn(sqlquery.Row{Columns: columns}); err != nil {
		return err
	}
	for _, tuple := range x.returnedKeys {
		if values := rows[string(tuple)]; values != nil {
			if err := x.fn(sqlquery.Row{Values: values}); err != nil {
				return err
			}
		}
	}
	return nil
}

func cloneValues(values [][]byte) [][]byte {
	row := make([][]byte, len(values))
	for i, enc := range values {
		row[i] = slices.Clone(enc)
	}
	return row
}
