package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/internal/problem"
	"aergo/internal/test/gitserver"
	"aergo/internal/test/must"
	"aergo/internal/test/office"
)

// mergeInGit merges three versions of a file with git. It returns the folder, and whether the merge is clean.
func mergeInGit(t *testing.T, name, attributes, base, ours, theirs string) (string, bool) {
	d := newRunner(t)
	git := func(line string) { gitserver.Git(t, d.folder, strings.Fields(line)...) }
	commit := func(text string) {
		if text != "" {
			must.Do(t, os.WriteFile(filepath.Join(d.folder, name), []byte(text), 0o666))
		}
		git("add -A")
		git("commit -m edit")
	}
	git("init -b ours")
	d.mustAll("git setup")
	must.Do(t, os.WriteFile(filepath.Join(d.folder, ".git", "info", "attributes"), []byte("* "+attributes), 0o666))
	commit(base)
	git("checkout -b theirs")
	commit(theirs)
	git("checkout ours")
	commit(ours)
	_, err := gitserver.Try(t, d.folder, "-c", "merge.conflictStyle=diff3", "merge", "theirs")
	return d.folder, err == nil
}

func TestGitDriverMergesText(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	const base = "id,p,n|a,1,10|b,2,5|"
	for title, c := range map[string]struct {
		name, attributes, base, ours, theirs, want, diff string
		fails                                            bool
	}{
		"counter, odd name": {name: "-a $(x)'.csv", attributes: "aergo-counter=n", diff: "+ n: 8",
			base: base, ours: "id,p,n|a,2,8|b,2,5|", theirs: "id,p,n|a,1,8|b,2,5|", fails: true},
		"two counters": {attributes: "aergo-counter=n",
			base: base, ours: "id,p,n|a,1,8|b,2,5|", theirs: "id,p,n|a,2,10|b,2,4|", want: "id,p,n|a,2,8|b,2,4|"},
		"moved and deleted": {name: "s.yaml", base: "a: 1|b: 2|c: 3|d: 4|", ours: "b: 2|c: 3|d: 4|a: 1|", theirs: "b: 2|c: 3|d: 4|",
			want: "b: 2|c: 3|d: 4|"},
		"stated key": {attributes: "aergo-key=the%20p", diff: "s/1",
			base: "id,the p,n|a,1,1|", ours: "id,the p,n|z,1,1|", theirs: "id,the p,n|a,1,2|", want: "id,the p,n|z,1,2|"},
		"conflict": {base: base, ours: "id,p,n|a,2,10|b,2,5|", theirs: "id,p,n|a,3,8|b,2,6|", fails: true,
			want: "id,p,n|<<<<<<< ours|a,2,8|####### base|a,1,8|=======|a,3,8|>>>>>>> theirs|b,2,6|"},
		"deleted and edited": {base: base, ours: "id,p,n|b,2,5|", theirs: "id,p,n|a,3,8|b,2,5|", fails: true,
			want: "id,p,n|<<<<<<< ours|####### base|a,1,10|=======|a,3,8|>>>>>>> theirs|b,2,5|"},
		"added twice":           {ours: base, theirs: base + "c,3,3|", want: base + "c,3,3|", diff: "+ s/c"},
		"renamed column":        {base: base, ours: "id,p,n|a,1,10|b,2,6|", theirs: "id,p,m|a,1,10|b,2,5|", want: "id,p,m|a,1,10|b,2,6|"},
		"renamed and rewritten": {base: "id,p|a,1|b,2|c,3|", ours: "id,p|d,4|a,1|b,2|c,3|", theirs: "name,p|c,7|b,8|a,9|"},
		"no key, same new row": {base: base, ours: "id,p,n|a,1,11|b,2,5|b,7,7|", theirs: "id,p,n|a,2,10|b,2,5|b,7,7|",
			want: "id,p,n|a,2,11|b,2,5|b,7,7|"},
		"key loses zeros": {base: "id,n|007,1|008,1|", ours: "id,n|007,1|008,2|", theirs: "id,n|7,1|008,1|", want: "id,n|7,1|008,2|"},
		"formulas": {base: "id,p,n|a,x,1|b,y,1|", ours: "id,p,n|a,x,2|b,y,2|", theirs: "id,p,n|a,=SUM(A1),1|b,'=B1,1|",
			want: "id,p,n|a,=SUM(A1),2|b,'=B1,2|"},
		"unreadable":        {base: base, ours: "ID,p,n|a,1,10|b,2,5|", theirs: base + `"c|`, want: `ID,p,n|a,1,10|b,2,5|"c|`, diff: `+"c`},
		"unknown counter":   {attributes: "aergo-counter=x", base: base, ours: "id,p,n|a,1,9|b,2,5|", theirs: base + "c,1,1|", fails: true},
		"unknown attribute": {attributes: "aergo-kye=p", base: base, ours: "id,p,n|a,1,9|b,2,5|", theirs: base + "c,1,1|", fails: true},
		"JSON": {name: "s.json", base: `[{"id":1,"a":1,"b":2}]`, ours: `[{"id":1,"a":5,"b":2}]`, theirs: `[{"id":1,"a":1,"b":null}]`,
			want: `[{"id":1,"a":5,"b":null}]`},
		"YAML around the rows": {name: "s.yaml", base: "v: 1|r:|- id: a|- id: b|w: 1|", ours: "v: 2|r:|- id: a|- id: b|w: 1|",
			theirs: "v: 1|r:|- id: a|- id: b|w: 2|", want: "v: 2|r:|- id: a|- id: b|w: 2|", diff: "w: 2"},
		"git's clean merge": {base: base, ours: "id,p,n|c,1,1|a,1,10|b,2,5|", theirs: base + "c,2,2|",
			want: "id,p,n|c,1,1|a,1,10|b,2,5|c,2,2|"},
		"a stated key objects": {attributes: "aergo-key=id", base: base, ours: "id,p,n|c,1,1|a,1,10|b,2,5|",
			theirs: base + "c,2,2|", fails: true},
		"base with markers": {base: base + "<<<<<<< x|c,1,1|=======|c,2,1|>>>>>>> y|", ours: base + "c,1,1|",
			theirs: base + "c,2,1|", fails: true},
		"moved row": {base: base, ours: base + "c,1,1|", theirs: "id,p,n|b,2,6|a,1,10|", diff: "> moved "},
		"list": {name: "s.conf", attributes: "merge=aergo aergo-format=lines",
			base: "a|b|c|", ours: "a|c|", theirs: "a|b|bb|c|", want: "a|bb|c|"},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			name, lines := cmp.Or(c.name, "s.csv"), strings.NewReplacer("|", "\n", "#", "|").Replace
			folder, isClean := mergeInGit(t, name, c.attributes, lines(c.base), lines(c.ours), lines(c.theirs))
			got, _ := os.ReadFile(filepath.Join(folder, name))
			if isClean == c.fails || c.want != "" && string(got) != lines(c.want) {
				t.Errorf("clean: %v\n%s", isClean, got)
			}
			if c.diff != "" {
				wantShown(t, gitserver.Git(t, folder, "-c", "diff.aergo.cells", "diff", "theirs^", "theirs"), c.diff)
			}
		})
	}
}

func TestGitDriverMergesWorkbooks(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	book := func(price, left, other string) string {
		f := excelize.NewFile()
		f.SetSheetRow("Sheet1", "A1", &[]string{"id", "price", "left"})
		f.SetSheetRow("Sheet1", "A2", &[]string{"tea", price, left})
		f.NewSheet("Other")
		f.SetCellStr("Other", "A1", other)
		data, err := f.WriteToBuffer()
		must.Do(t, err)
		return data.String()
	}
	contents := func(folder string) (text string) {
		names, _ := filepath.Glob(filepath.Join(folder, "*.xlsx"))
		for _, name := range names {
			f, err := excelize.OpenFile(name)
			must.Do(t, err)
			rows, _ := f.GetRows("Sheet1")
			other, _ := f.GetCellValue("Other", "A1")
			notes, _ := f.GetComments("Sheet1")
			text += fmt.Sprintln(rows[1], other, notes)
		}
		return text
	}

	for i, c := range []struct {
		ours string
		want []string
	}{
		{book("b", "a", "a"), []string{"[tea b c] c []"}},
		{book("a", "b", "a"), []string{"[tea a b] c", `theirs has "c"`, "git add"}},
		{book("a", "a", "b"), []string{"[tea a c] c", "[tea a c] b"}},
	} {
		folder, isClean := mergeInGit(t, "s.xlsx", "", book("a", "a", "a"), c.ours, book("a", "c", "c"))
		if isClean != (i == 0) {
			t.Errorf("merge %d: clean is %v", i, isClean)
		}
		wantShown(t, contents(folder), c.want...)
		wantShown(t, gitserver.Git(t, folder, "-c", "diff.aergo.cells", "diff", "theirs^", "theirs"), "- Other!A1: a", "+ left: c")
	}
}

func TestGitDriverMergesFormulasAndColumns(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	const formulas, log = "A1 sku|n|sum ink|5|=B2*2 pen|7|=B3*2 tea|9|=B4*2", "A1 who|what ann|tea ann|ink bo|tea bo|ink"
	for _, c := range [][4]string{ // base, ours, theirs, and what the result shows
		{formulas, "C2 =B2*3", "C4 =B4*4", "ink|5|=B2*3 pen|7|=B3*2 tea|9|=B4*4"},
		{formulas, "D1 half =B2/2 =B3/2 =B4/2", "D1 shelf x y z", "|half |shelf |=B4/2 |z"},
		{log, "A4 cy|pen bo|tea bo|ink", "A4 cy|pen cy|pen bo|tea bo|ink", "ann|ink_cy|pen_cy|pen_bo|tea"},
	} {
		var books [3]string
		for i := range books {
			path := filepath.Join(t.TempDir(), "s.xlsx")
			must.Do(t, office.Edit(path, "S set "+c[0], "S set "+c[i]))
			data, err := os.ReadFile(path)
			must.Do(t, err)
			books[i] = string(data)
		}
		folder, isClean := mergeInGit(t, "s.xlsx", "", books[0], books[1], books[2])
		if !isClean {
			t.Errorf("%q conflicts", c)
		}
		text, err := office.Print(filepath.Join(folder, "s.xlsx"))
		must.Do(t, err)
		wantShown(t, strings.ReplaceAll(text, " ", "_"), strings.Fields(c[3])...)
	}
}

func TestGitDriverDistrustsAWorkbooksHistory(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	c := newGitClone(t)
	c.write(".git/info/attributes", "s.xlsx aergo-counter=left")
	save := func(price, left int, then string) {
		f := excelize.NewFile()
		f.SetSheetRow("Sheet1", "A1", &[]string{"id", "price", "left"})
		f.SetSheetRow("Sheet1", "A2", &[]int{1, price, left})
		must.Do(t, f.SaveAs(filepath.Join(c.folder, "s.xlsx")))
		c.git("add -A; commit -m edit; " + then)
	}
	save(1, 100, "branch b")
	save(1, 90, "switch b")
	save(1, 97, "switch a; -c merge.aergo.sums merge --squash b; commit -m squashed; switch b")
	save(1, 96, "status")
	if c.try("merge a") {
		t.Error("a squashed sale counts twice")
	}

	c.git("reset --hard a")
	save(2, 87, "switch a")
	save(3, 87, "merge -s ours b; switch b; merge -s ours a~")
	if c.try("merge a") {
		t.Error("one price wins after crossed merges")
	}

	c.git("reset --hard a")
	save(3, 80, "switch a")
	save(4, 87, "merge --no-edit b; reset --hard HEAD~")
	save(4, 80, "status")
	if c.try("merge b") {
		t.Error("two equal sales count once")
	}
	c.git("-c merge.aergo.sums checkout --merge s.xlsx")
	f, err := excelize.OpenFile(filepath.Join(c.folder, "s.xlsx"))
	must.Do(t, err)
	if left, err := f.GetCellValue("Sheet1", "C2"); err != nil || left != "73" {
		t.Errorf("the sum is %s: %v", left, err)
	}
}

func TestGitSetupKeepsTheTeamsAttributes(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	d := newRunner(t)
	d.wantFailure(problem.ExitNotFound, "git status", "git setup")
	d.wantFailure(problem.ExitUsage, "not a pattern", "git setup !x")
	gitserver.Git(t, d.folder, "init")
	path := filepath.Join(d.folder, ".gitattributes")
	must.Do(t, os.Symlink("elsewhere", path))
	d.wantFailure(problem.ExitUsage, "not a regular file", "git setup")
	must.Do(t, os.Remove(path))

	must.Do(t, os.WriteFile(path, []byte("log.csv merge=union"), 0o666))
	d.mustAll("git setup *.csv; git setup *.csv; git setup")
	if got, _ := os.ReadFile(path); string(got) != "*.csv diff=aergo merge=aergo\nlog.csv merge=union" {
		t.Errorf("%s", got)
	}
}

func TestDiffNoIndex(t *testing.T) {
	d := newRunner(t)
	for name, text := range map[string]string{"a.csv": "id,n\nx,1\n", "b.bak": "id,n\nx,2\n", "c.json": "[]"} {
		must.Do(t, os.WriteFile(filepath.Join(d.folder, name), []byte(text), 0o666))
	}
	wantShown(t, d.must("diff", "--no-index", "a.csv", "b.bak"), "~ a/x", "- n: 1", "+ n: 2")
	wantShown(t, d.must("diff", "--no-index", "--key", "n", "a.csv", "b.bak"), "- a/1", "+ a/2")
	d.mustAll("diff --no-index --exit-code a.csv a.csv")
	d.wantFailure(problem.ExitNo, "", "diff --no-index --exit-code a.csv b.bak")
	d.wantFailure(problem.ExitUsage, "two files", "diff --no-index a.csv")
	d.wantFailure(problem.ExitUsage, "different formats", "diff --no-index a.csv c.json")
	d.wantFailure(problem.ExitUsage, "no known format", "diff --no-index b.bak b.bak")
	d.wantFailure(problem.ExitUsage, "goes with --no-index", "diff --key n")
}
