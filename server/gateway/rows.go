package gateway

import (
	"encoding/hex"
	"errors"

	"aergo/format"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/shape"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
)

func (v *Visit) listTables() (Answer, error) {
	a, at, err := v.beginAtRevision("at")
	if err != nil {
		return a, err
	}
	tables, err := v.repo.Tables(v.ctx, at)
	return answerAll(v, a, tables, err, func(t repo.Table) shape.Table { return shape.Table{Table: t.Name, Rows: t.Rows} })
}

func (v *Visit) showSchema() (Answer, error) {
	name := v.query["table"]
	return answerAt(v, "at", func(at string) (shape.Schema, error) {
		s, err := v.schemaOf(name, at)
		if err != nil {
			return shape.Schema{}, err
		}
		return shape.Definition(v.ctx, v.repo, name, at, s)
	})
}

// schemaOf returns the schema of an existing table, or an empty schema if the table declares none.
func (v *Visit) schemaOf(name, at string) (*table.Schema, error) {
	s, err := v.repo.Schema(v.ctx, name, at)
	if err != nil || s != nil {
		return s, err
	}
	// Start an iteration to find out whether the table exists.
	err = v.repo.RowsFrom(v.ctx, name, at, nil, func(repo.Row) error { return errFull })
	if err != nil && !errors.Is(err, errFull) {
		return nil, err
	}
	return &table.Schema{}, nil
}

func (v *Visit) listRows() (Answer, error) {
	name := v.query["table"]
	a, l, at, place, err := v.beginList("at")
	if err != nil {
		return a, err
	}
	from, err := v.startOf(name, at, place)
	if err != nil {
		return Answer{}, err
	}
	err = v.repo.RowsFrom(v.ctx, name, at, from, func(row repo.Row) error {
		text, err := format.AppendRowJSON(nil, row.Tuple, row.Data)
		if err != nil {
			return err
		}
		return l.add(text, hex.EncodeToString(row.Tuple))
	})
	return v.answerList(a, l, err)
}

// startOf returns the encoded key at which a listing of rows begins: just after the cursor's position, or
// else at the query parameter "from".
func (v *Visit) startOf(tableName, at, place string) ([]byte, error) {
	if place != "" {
		tuple, err := hex.DecodeString(place)
		if err != nil || len(tuple) > maxQueryBytes {
			return nil, errBadCursor
		}
		return append(tuple, 0), nil
	}
	if v.query["from"] == "" {
		return nil, nil
	}
	s, err := v.repo.Schema(v.ctx, tableName, at)
	if err != nil {
		return nil, err
	}
	comps, err := keytext.Parse(v.query["from"], query.KeyTypesOf(s))
	if err != nil {
		return nil, err
	}
	return rowkey.Encode(comps...)
}

func (v *Visit) row() (row repo.Row, a Answer, err error) {
	name, key := v.query["table"], v.query["key"]
	a, at, err := v.beginAtRevision("at")
	if err != nil {
		return row, a, err
	}
	row, err = v.repo.Get(v.ctx, name, key, at)
	return row, a, err
}

func (v *Visit) showRow() (Answer, error) {
	row, a, err := v.row()
	if err != nil {
		return a, err
	}
	tuple, err := rowkey.Encode(row.Key...)
	if err != nil {
		return Answer{}, err
	}
	text, err := format.AppendRowJSON(nil, tuple, row.Data)
	a.Body = append(text, '\n')
	return a, err
}

func (v *Visit) blameRow() (Answer, error) {
	row, a, err := v.row()
	if err != nil {
		return a, err
	}
	_, at, err := v.resolveAt("at")
	if err != nil {
		return Answer{}, err
	}
	blamed, err := v.repo.Blame(v.ctx, row.Table, v.query["key"], at)
	return answerAll(v, a, blamed, err, shape.OfFieldBlame)
}
