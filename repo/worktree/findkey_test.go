package worktree

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/internal/test/must"
)

func TestDecimalsAreNeverFoundToBeTheKey(t *testing.T) {
	for _, c := range []struct{ format, table, data, want string }{ // want is empty if there is no key
		{"csv", "prices", "item,price\ntea,2.50\nrye,3.10\n", ""},
		{"csv", "temps", "day;Temp\nMon;-1,5\nTue;12\n", ""},
		{"csv", "prices", "item,price\ntea,\"2,50\"\nrye,\"1.200,00 €\"\n", ""},
		{"csv", "prices", "item,price\ntea,2.00\nrye,3.00\n", ""},
		{"csv", "prices", "item,price\ntea,2\nrye,3\n", ""},
		{"csv", "prices", "item,price\ntea,$2\nrye,$3\n", ""},
		{"csv", "prices", "item,price\ntea,2.50\nrye,on request\n", ""},
		{"csv", "temps", "day,temp\nMon,21.5 °C\nTue,+3.0\n", ""},
		{"tsv", "doses", "who\tdose\nada\t1.5E-03\nbo\t.25\n", ""},
		{"csv", "parts", "id,name\n1.5,nut\n2,bolt\n", ""},
		{"csv", "parts", "number,name\n1.5,nut\n\"\",bolt\n", ""},
		{"json", "prices", `[{"item":"tea","price":2.5},{"item":"rye","price":3}]`, ""},
		{"json", "prices", `[{"item":"tea","price":"2,50"},{"item":"rye","price":"3,10"}]`, ""},
		{"jsonl", "parts", `{"id":0.5,"n":1}` + "\n" + `{"id":1.5,"n":1}` + "\n", ""},

		{"csv", "parts", "id,sku\n1.5,A\n2.5,B\n", "sku"},
		{"json", "parts", `[{"id":1.5,"sku":"A"}]`, "sku"},
		{"csv", "prices", "id,price\n1,2.50\n2,3.10\n", "id"},
		{"csv", "causes", "code,name\n250.1,a\nV70.0,b\n", "code"},
		{"csv", "versions", "version,day\n1.2.3,Mon\n1.2.4,Tue\n", "version"},
		{"csv", "dates", "date,n\n01.02.2026,1\n02.02.2026,1\n", "date"},
		{"csv", "zips", "zip,town\n02134,Boston\n10001,New York\n", "zip"},
		{"csv", "seats", "seat,who\n1A,ada\n2B,bo\n", "seat"},
		{"csv", "towns", "town,size\n", "town"},
	} {
		got, err := Reading{Format: c.format}.FindKey([]byte(c.data), c.table)
		if got != c.want || c.want != "" && err != nil {
			t.Errorf("%q: the key is %q, want %q: %v", c.data, got, c.want, err)
		}
		if c.want == "" && (!errors.Is(err, ErrKey) || !strings.Contains(err.Error(), "holds amounts")) {
			t.Errorf("%q: the reason is %v", c.data, err)
		}
	}
}

// A sheet whose only likely column has decimals is passed over, and is the reason if no other has a key.
func TestDecimalsInWorkbooksAreNoKey(t *testing.T) {
	book := excelize.NewFile()
	defer book.Close()
	key := func(sheet string, rows [2][]any, asked ...string) (string, error) {
		_, err := book.NewSheet(sheet)
		must.Do(t, errors.Join(err, book.SetSheetRow(sheet, "A1", &rows[0]), book.SetSheetRow(sheet, "A2", &rows[1])))
		var file bytes.Buffer
		must.Do(t, book.Write(&file))
		reading := Reading{Format: "xlsx"}
		columns, err := keyOf(file.Bytes(), &reading, "prices", asked)
		return reading.Sheet + "/" + strings.Join(columns, ","), err
	}
	amounts := [2][]any{{"item", "price"}, {"tea", 2.5}}
	if got, err := key("Sheet1", amounts, "price"); got != "Sheet1/price" || err != nil {
		t.Errorf("a key that is stated becomes %s: %v", got, err)
	}
	if got, err := key("notes", [2][]any{{"note"}, {"none"}}); !errors.Is(err, ErrKey) || !strings.Contains(err.Error(), `"price" holds amounts`) {
		t.Errorf("the key is %s: %v", got, err)
	}
	if got, err := key("list", [2][]any{{"sku", "price"}, {"T1", 2.5}}); got != "list/sku" || err != nil {
		t.Errorf("the key is %s: %v", got, err)
	}
}
