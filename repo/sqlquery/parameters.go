package sqlquery

import (
	"github.com/ncruces/go-sqlite3"

	"aergo/contract/value"
	"aergo/repo/sqlquery/dialect"
)

// bind gives a statement the values of its parameters. One that gets none is NULL.
func bind(st *sqlite3.Stmt, values []any) error {
	for i, v := range values {
		var err error
		switch v := v.(type) {
		case bool:
			err = st.BindBool(i+1, v)
		case int64:
			err = st.BindInt64(i+1, v)
		case string:
			err = st.BindText(i+1, v)
		case []byte:
			err = st.BindBlob(i+1, v)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// KindOf returns the kind of the values in a column of a type.
func KindOf(typ value.Type) dialect.Kind { return kindsOfTypes[typ] }
