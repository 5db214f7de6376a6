//go:build office

package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

// calc is a running LibreOffice Calc, driven by testdata/office/calc.py.
type calc struct {
	in   *json.Encoder
	out  *json.Decoder
	stop func() string // stops it and returns its standard error
}

// startCalc starts LibreOffice Calc. It needs Debian's libreoffice-calc and python3-uno, or AERGO_PYTHON set
// to a Python that has the module uno.
func startCalc(t *testing.T) *calc {
	var errs bytes.Buffer
	cmd := exec.Command(cmp.Or(os.Getenv("AERGO_PYTHON"), "/usr/bin/python3"), "../../testdata/office/calc.py", t.TempDir())
	cmd.Stderr = &errs
	in, err := cmd.StdinPipe()
	must.Do(t, err)
	out, err := cmd.StdoutPipe()
	must.Do(t, err)
	must.Do(t, cmd.Start())

	c := &calc{in: json.NewEncoder(in), out: json.NewDecoder(out), stop: func() string {
		in.Close()
		cmd.Wait()
		return errs.String()
	}}
	t.Cleanup(func() { c.stop() })
	return c
}

// do calls a method of the script.
func (c *calc) do(t *testing.T, call ...any) (answer json.RawMessage) {
	t.Helper()
	if err := cmp.Or(c.in.Encode(call), c.out.Decode(&answer)); err != nil {
		t.Fatalf("LibreOffice, %v: %v\n%s", call, err, c.stop())
	}
	return answer
}

// article is a row of the stock. Its price is in quarters, which spreadsheets add up exactly.
type article struct{ count, quarters, day int }

func (a article) price() float64 { return float64(a.quarters) / 4 }

// shop is a workbook that two clones share, together with a model of its expected content.
type shop struct {
	*runner
	calc   *calc
	rand   *rand.Rand
	file   string
	stock  map[int]article
	serial int
}

func (s *shop) newArticle() (id int, a article) {
	s.serial++
	s.stock[s.serial] = article{s.rand.IntN(100), 1 + s.rand.IntN(400), 45000 + s.rand.IntN(1000)}
	return s.serial, s.stock[s.serial]
}

func (s *shop) newCells() []any {
	id, a := s.newArticle()
	return []any{id, fmt.Sprint("article ", id), a.count, a.price(), a.day}
}

// sums returns the values that the sheet of sums must show.
func (s *shop) sums() []float64 {
	sums := make([]float64, 5)
	for _, a := range s.stock {
		worth := float64(a.count) * a.price()
		for i, n := range []float64{float64(a.count), a.price(), worth, worth, float64(a.day)} {
			sums[i] += n
		}
	}
	return sums
}

// checkSheet compares the workbook that LibreOffice shows with the model, and returns the rows' keys from top
// to bottom.
func (s *shop) checkSheet(when string) []int {
	s.t.Helper()
	var shown struct {
		Keys []int
		Sums []float64
		Rows map[string]int
	}
	must.Do(s.t, json.Unmarshal(s.calc.do(s.t, "look"), &shown))
	if want := slices.Sorted(maps.Keys(s.stock)); !slices.Equal(slices.Sorted(slices.Values(shown.Keys)), want) {
		s.t.Fatalf("%s: the sheet has the rows %v, want %v", when, shown.Keys, want)
	}
	if !slices.Equal(shown.Sums, s.sums()) {
		s.t.Errorf("%s: the sums are %v, want %v", when, shown.Sums, s.sums())
	}
	for what, n := range shown.Rows {
		if n != len(s.stock) {
			s.t.Errorf("%s: %d of %d rows are %s", when, n, len(s.stock), what)
		}
	}
	if s.t.Failed() {
		s.t.FailNow()
	}
	return shown.Keys
}

// editInCalc opens the file of a clone, edits it, and commits that.
func (s *shop) editInCalc(clone, when string) {
	path := filepath.Join(s.folder, clone, s.file)
	s.calc.do(s.t, "open", path)
	keys := s.checkSheet(when)
	for range 1 + s.rand.IntN(3) {
		at := s.rand.IntN(len(keys))
		switch a := s.stock[keys[at]]; {
		case s.rand.IntN(4) == 0 && len(keys) > 4:
			s.calc.do(s.t, "delete", keys[at])
			delete(s.stock, keys[at])
			keys = slices.Delete(keys, at, at+1)
		case s.rand.IntN(3) == 0 && at > 0:
			s.calc.do(s.t, "insert", keys[at], s.newCells())
			keys = slices.Insert(keys, at, s.serial)
		default:
			a.count += 1 + s.rand.IntN(9)
			s.stock[keys[at]] = a
			s.calc.do(s.t, "set", keys[at], "count", a.count)
		}
	}
	s.calc.do(s.t, "save", path)
	s.calc.do(s.t, "close")
	before, edits := s.must("-C", clone, "export", "aergo-files"), s.must("-C", clone, "diff")
	s.must("-C", clone, "commit", "-a", "-m", "In Calc")
	if s.must("-C", clone, "export", "aergo-files") != before {
		s.t.Errorf("%s: edits of rows have changed the form:\n%s", when, edits)
	}

	sums := s.sums()
	got := s.must("-C", clone, "sql", "--format", "csv", "SELECT sum(count), sum(price), sum(total) FROM stock")
	var table [3]float64
	_, row, _ := strings.Cut(got, "\n")
	if _, err := fmt.Sscanf(row, "%g,%g,%g", &table[0], &table[1], &table[2]); err != nil || !slices.Equal(table[:], sums[:3]) {
		s.t.Fatalf("%s: the table has the sums %s, want %v: %v", when, got, sums[:3], err)
	}
}

// editInAergo changes the table of a clone and commits, which rewrites the workbook.
func (s *shop) editInAergo(clone string) {
	for range 1 + s.rand.IntN(3) {
		keys := slices.Sorted(maps.Keys(s.stock))
		id := keys[s.rand.IntN(len(keys))]
		switch a := s.stock[id]; {
		case s.rand.IntN(3) == 0 && len(keys) > 4:
			s.must("-C", clone, "del", "stock", fmt.Sprint(id))
			delete(s.stock, id)
		case s.rand.IntN(2) == 0:
			id, a = s.newArticle()
			day := time.Date(1899, time.December, 30+a.day, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
			s.must("-C", clone, "put", "stock", fmt.Sprint(id), "name==1+1",
				fmt.Sprint("count=", a.count), fmt.Sprint("price=", a.price()), "since="+day)
		default:
			a.quarters += 1 + s.rand.IntN(9)
			s.stock[id] = a
			s.must("-C", clone, "put", "stock", fmt.Sprint(id), fmt.Sprint("price=", a.price()))
		}
	}
	s.must("-C", clone, "commit", "-m", "In aergo")
	if status := s.must("-C", clone, "status"); strings.Contains(status, "Edited") {
		s.t.Fatalf("what aergo has written counts as an edit:\n%s", status)
	}
}

// TestOfficeRoundsOfEditsKeepSumsEqualToModel takes a workbook with formulas, a table, names, rules, a chart
// and a picture through rounds of edits in LibreOffice and in aergo, and compares the sums of both with a
// simple model.
func TestOfficeRoundsOfEditsKeepSumsEqualToModel(t *testing.T) {
	office := startCalc(t)
	for _, args := range [][]string{{"stock.xlsx"}, {"stock.ods", "--last-row", "11"}} { // ODS does not mark totals
		file, options := args[0], args[1:]
		t.Run(file, func(t *testing.T) {
			s := &shop{runner: newRunner(t), calc: office, rand: random.New(t), file: file, stock: map[int]article{}}
			var rows [][]any
			for range 8 {
				rows = append(rows, s.newCells())
			}
			s.must("init", "ada")
			office.do(t, "make", rows)
			office.do(t, "save", filepath.Join(s.folder, "ada", file))
			office.do(t, "close")
			s.must(append([]string{"-C", "ada", "add", "--share=workbook", filepath.Join(s.folder, "ada", file)}, options...)...)
			s.must("-C", "ada", "commit", "-m", "Stock")
			s.must("clone", "ada", "ben")

			clones := []string{"ada", "ben"}
			for round := 1; round <= 20; round++ {
				s.editInCalc(clones[0], fmt.Sprint("round ", round))
				s.editInAergo(clones[0])
				if s.rand.IntN(2) == 0 {
					slices.Reverse(clones)
					s.must("-C", clones[0], "pull", filepath.Join(s.folder, clones[1]))
				}
			}
			office.do(t, "open", filepath.Join(s.folder, clones[0], file))
			s.checkSheet("at the end")
			office.do(t, "close")
		})
	}
}
