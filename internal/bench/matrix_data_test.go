package bench

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"aergo/internal/test/must"
)

// makeOrders returns a header and rows as people keep them: unsorted, with skewed and missing values, accents
// and quotes. Ada and Ben each have a note of their own to edit.
func makeOrders(n int) [][]any {
	random := rand.New(rand.NewPCG(1, 2))
	words := strings.Fields(`Müller Okafor 李 O'Neil García Nowak urgent, "fragile" call back Zürich Lagos Kraków São Paulo Oslo`)
	word := func() string { return words[random.IntN(1+random.IntN(len(words)))] }
	rows := [][]any{{"id", "code", "customer", "city", "day", "quantity", "price", "total", "note"}}
	for _, i := range random.Perm(n) {
		day := time.Date(2024, time.January, 1+random.IntN(900), 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
		quantity, cents, note := 1+int(random.ExpFloat64()*8), 99+random.IntN(20_000), ""
		for random.IntN(3) == 0 {
			note = strings.TrimSpace(note + " " + word())
		}
		rows = append(rows, []any{
			i + 1, fmt.Sprintf("K-%x-%d", random.Uint32(), i), fmt.Sprint(word(), " ", random.IntN(n/10+1)), word(), day,
			quantity, float64(cents) / 100, float64(quantity*cents) / 100, note,
		})
	}
	rows[n/3][8], rows[2*n/3][8] = "note of ada", "note of ben"
	return rows
}

func encodeOrdersCSV(b *testing.B, rows [][]any) []byte {
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	for _, row := range rows {
		var cells []string
		for _, v := range row {
			cells = append(cells, fmt.Sprint(v))
		}
		must.Do(b, w.Write(cells))
	}
	w.Flush()
	return out.Bytes()
}

func encodeOrdersXLSX(b *testing.B, rows [][]any, isComputed bool) []byte {
	f := excelize.NewFile()
	w, err := f.NewStreamWriter("Sheet1")
	must.Do(b, err)
	for i, row := range rows {
		if isComputed && i > 0 {
			row[7] = excelize.Cell{Formula: fmt.Sprintf("F%d*G%[1]d", i+1), Value: row[7]}
		}
		must.Do(b, w.SetRow(fmt.Sprint("A", i+1), row))
	}
	must.Do(b, w.Flush())
	out, err := f.WriteToBuffer()
	must.Do(b, err)
	must.Do(b, f.Close())
	return out.Bytes()
}

// replaceInZip replaces a text in the files of an archive.
func replaceInZip(b *testing.B, archive, old, replacement []byte) []byte {
	r, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	must.Do(b, err)
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, f := range r.File {
		in, err := f.Open()
		must.Do(b, err)
		text, err := io.ReadAll(in)
		must.Do(b, err)
		to, err := w.Create(f.Name)
		must.Do(b, err)
		_, err = to.Write(bytes.ReplaceAll(text, old, replacement))
		must.Do(b, err)
	}
	must.Do(b, w.Close())
	return out.Bytes()
}
