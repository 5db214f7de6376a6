package rpc

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo"
)

// TestRowsAreJSON compares the hand-written encoder and decoder of rows with encoding/json.
func TestRowsAreJSON(t *testing.T) {
	f := newFiller(t)
	for range 500 {
		rows := make([]repo.Row, 1+f.IntN(4))
		tableName := f.text()
		array := []byte{'['}
		for i := range rows {
			rows[i] = repo.Row{Table: tableName, Tuple: f.bytes(), Data: f.bytes()}
			if f.IntN(20) == 0 {
				rows[i] = f.value(reflect.TypeFor[repo.Row]()).Interface().(repo.Row)
			}
			want, err := encode(rows[i])
			must.Do(t, err)
			got, err := appendRow(nil, rows[i])
			if err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%s, %v; want %s", got, err, want)
			}
			array = append(append(array, got...), ',')
		}
		array[len(array)-1] = ']'
		var got []repo.Row
		err := eachRow(array, func(row repo.Row) error {
			got = append(got, row)
			return nil
		})
		if err != nil || !reflect.DeepEqual(got, rows) {
			t.Fatalf("%s gives %+v, %v; want %+v", array, got, err, rows)
		}
	}
}

// FuzzRows feeds arbitrary input to the hand-written decoder of rows. Any input that it accepts must decode
// to the same rows with encoding/json.
func FuzzRows(f *testing.F) {
	f.Add([]byte(`[{"Table":"t","Key":null,"Tuple":"AQI=","Data":"","Fields":null}]`))
	f.Add([]byte(`[{"Table":"t","Key":null,"Tuple":"AQI=","Data":"","Fields":null},{"Table":"t","Key":null,"Tuple":"","Data":"AQ==","Fields":null}]`))
	f.Add([]byte(`[]`))
	f.Fuzz(func(t *testing.T, items []byte) {
		fast, ok := scanRows(items)
		if !ok {
			return
		}
		var slow []repo.Row
		if err := json.Unmarshal(items, &slow); err != nil {
			t.Fatalf("%q is no JSON: %v", items, err)
		}
		for i := range slow {
			if len(slow) != len(fast) || slow[i].Table != fast[i].Table ||
				!bytes.Equal(slow[i].Tuple, fast[i].Tuple) || !bytes.Equal(slow[i].Data, fast[i].Data) {
				t.Fatalf("%q: %+v, want %+v", items, fast, slow)
			}
		}
	})
}
