//go:build office

package main

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// calcEdit is one person's work in LibreOffice, as calls of testdata/office/calc.py.
type calcEdit struct {
	name  string
	calls [][]any
}

// calcEdits returns edits of the workbook of TestOfficeMergesMatchWorkbookWithBothEdits. Any two fit into one
// file, in this order.
func calcEdits() []calcEdit {
	return []calcEdit{
		{"range", [][]any{{"write_range", "Sums", "B1", "=SUM($Sheet1.C{0}:C{1})", "power", "ink"}}},
		{"formula", [][]any{{"write_range", "Sums", "B4", "=MAX($Sheet1.C{0}:C{1})", "water", "tea"}}},
		{"total", [][]any{{"write_at", "Total", 0, "C", "=SUM(C3:C{1})"}}},
		{"value", [][]any{{"write_at", "power", 0, "C", "85"}}},
		{"typed", [][]any{{"write_at", "paper", 0, "D", "99"}}},
		{"remark", [][]any{{"write_at", "rent", 0, "F", "ask"}}},
		{"inside", [][]any{{"insert_above", "power", "gas|Kim|60|=C{0}*2"}}},
		{"between", [][]any{{"insert_above", "ink", "pens|Lou|3|=C{0}*2"}}},
		{"bare", [][]any{{"insert_above", "paper", "glue|Max|2"}}},
		{"first", [][]any{{"insert_above", "rent", "tax|Ned|40|=C{0}*2"}}},
		{"last", [][]any{{"insert_above", "Total", "milk|Oda|5|=C{0}*2"}}},
		{"delete", [][]any{{"delete", "water"}}},
	}
}

// edit opens a workbook, and returns its cells after some calls.
func (c *calc) edit(t *testing.T, path string, calls ...[]any) string {
	c.do(t, "open", path)
	for _, call := range calls {
		c.do(t, call...)
	}
	var rows []string
	must.Do(t, json.Unmarshal(c.do(t, "cells"), &rows))
	c.do(t, "close")
	return strings.Join(rows, "\n")
}

// TestOfficeMergesMatchWorkbookWithBothEdits compares the merge of any two edits with the workbook in which
// LibreOffice has made both.
func TestOfficeMergesMatchWorkbookWithBothEdits(t *testing.T) {
	office, edits := startCalc(t), calcEdits()
	for _, file := range []string{"costs.xlsx", "costs.ods"} {
		for i, first := range edits {
			for _, second := range edits[i+1:] {
				t.Run(file+"/"+first.name+"-"+second.name, func(t *testing.T) { checkMerge(t, office, file, first, second) })
			}
		}
	}
}

// TestOfficeMergesOtherSheets is like TestOfficeMergesMatchWorkbookWithBothEdits, for edits that fit only
// some others.
func TestOfficeMergesOtherSheets(t *testing.T) {
	office, e := startCalc(t), map[string]calcEdit{}
	for _, edit := range calcEdits() {
		e[edit.name] = edit
	}
	edit := func(calls ...[]any) calcEdit { return calcEdit{"edit", calls} }
	extend := func(row string) calcEdit {
		return calcEdit{"extend", [][]any{{"insert_above", "Total", row}, {"write_at", "Total", 0, "C", "=SUM(C2:C{1})"}}}
	}
	book := func(above, row string) calcEdit {
		return edit([]any{"insert_above", above, row + "|=D{1}+C{0}"}, []any{"write_at", above, 0, "D", "=D{1}+C{0}"})
	}
	balance := []any{"write", "Sheet1", "D2", "=C2 =D2+C3 =D3+C4 =D4+C5 =D5+C6 =D6+C7"}
	subtotal := []any{"insert_above", "ink", "||=SUM(C2:C4)"}

	for name, c := range map[string]struct {
		first, second calcEdit
		setUp         [][]any
	}{
		"gap":      {e["inside"], edit([]any{"insert_above", "tea", ""}), nil},
		"sort":     {e["range"], edit([]any{"sort", 0}), nil},
		"column":   {e["inside"], edit([]any{"insert_column", 1}, []any{"write", "Sheet1", "B1", "note"}), nil},
		"extend":   {extend("wax|Pia|1|=C{0}*2"), extend("zip|Quin|2|=C{0}*2"), nil},
		"balance":  {book("water", "gas|Kim|60"), book("tea", "glue|Max|2"), [][]any{balance}},
		"subtotal": {e["inside"], e["between"], [][]any{subtotal}},
		"keyless":  {e["inside"], e["last"], [][]any{{"insert_above", "tea", "ink|Di|8|=C{0}*2"}}},
	} {
		for _, file := range []string{"costs.xlsx", "costs.ods"} {
			t.Run(file+"/"+name, func(t *testing.T) { checkMerge(t, office, file, c.first, c.second, c.setUp...) })
		}
	}
}

func checkMerge(t *testing.T, office *calc, file string, first, second calcEdit, setUp ...[]any) {
	d := newRunner(t)
	path := func(clone string) string { return filepath.Join(d.folder, clone, file) }
	d.must("init", "ada")
	office.edit(t, "",
		[]any{"write", "Sheet1", "A1", "item|who|eur|twice rent|Al|500|=C2*2 power|Bo|80|=C3*2 water|Cy|20|=C4*2 " +
			"ink|Di|7|=C5*2 paper|Ed|9|=C6*2 tea|Flo|4|=C7*2 Total||=SUM(C2:C7)"},
		[]any{"write", "Sums", "A1", "house|=SUM($Sheet1.C2:C4) office|=SUM($Sheet1.$C$5:$C$7) all|=$Sheet1.C8"},
		[]any{"save", path("ada")})
	if setUp != nil {
		office.edit(t, path("ada"), append(setUp, []any{"save", path("ada")})...)
	}
	d.must("-C", "ada", "add", path("ada"), "--share", "workbook")
	d.must("-C", "ada", "commit", "-m", "Costs")
	d.must("clone", "ada", "ben")

	office.edit(t, path("ada"), append(first.calls, []any{"save", path("ada")})...)
	office.edit(t, path("ben"), append(second.calls, []any{"save", path("ben")})...)
	want := office.edit(t, path("ada"), second.calls...)
	reversed := want
	if first.name == "extend" { // two new rows in one place may come in either order
		reversed = office.edit(t, path("ben"), first.calls...)
	}
	d.must("-C", "ada", "commit", "-a", "-m", first.name)
	d.must("-C", "ben", "commit", "-a", "-m", second.name)
	if out := d.must("-C", "ben", "pull") + d.err.String(); strings.Contains(out, "conflict") {
		t.Fatalf("the edits conflict:\n%s", out)
	}
	d.must("-C", "ada", "pull", filepath.Join(d.folder, "ben"))
	d.must("clone", "ada", "cy")

	for _, clone := range []string{"ada", "ben", "cy"} {
		if got := office.edit(t, path(clone)); got != want && got != reversed {
			t.Fatalf("%s has\n%s\nwant\n%s", clone, got, want)
		}
		if status := d.must("-C", clone, "status"); strings.Contains(status, file) {
			t.Errorf("%s:\n%s", clone, status)
		}
	}
}
