package parquet

import (
	"bytes"
	"testing"

	"github.com/parquet-go/parquet-go"

	"aergo/format"
	"aergo/internal/test/must"
)

func TestListsAndMapsInsideEachOther(t *testing.T) {
	type order struct {
		Item  string  `parquet:"item"`
		Sizes []int64 `parquet:"sizes,list"`
	}
	type row struct {
		ID     int64              `parquet:"id"`
		Orders []order            `parquet:"orders,list"`
		Scores map[string][]int64 `parquet:"scores"`
	}
	var file bytes.Buffer
	must.Do(t, parquet.Write(&file, []row{
		{1, []order{{"a", []int64{1, 2}}, {"b", []int64{}}, {"c", []int64{3}}}, map[string][]int64{"x": {4, 5}}},
		{2, []order{}, map[string][]int64{"y": {6}}},
	}))
	tab, err := Format{}.Read(&file, format.Options{Key: []string{"id"}})
	must.Do(t, err)

	want := `{"orders":[{"item":"a","sizes":[1,2]},{"item":"b","sizes":[]},{"item":"c","sizes":[3]}],"scores":{"x":[4,5]}}
{"orders":[],"scores":{"y":[6]}}`
	if got := lines(t, tab); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
