package worktree_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/worktree"
)

// oddFile is a text file, held as a list of rows that are each formatted differently.
type oddFile struct {
	name, head, gap, tail string
	rows                  []string
	newRow                func(id int) string
}

func (f *oddFile) text() string { return f.head + strings.Join(f.rows, f.gap) + f.tail }

func newOddFile(r *rand.Rand, kind int) *oddFile {
	pick := func(all ...string) string { return all[r.IntN(len(all))] }
	end := pick("\n", "\r\n")
	if kind == 0 {
		comma := pick(",", ";", "\t")
		f := &oddFile{name: "odd.csv", gap: end, tail: pick("", end, end+end)}
		f.head = pick("", "\ufeff") + pick("", "Stock"+end+end)
		f.head += strings.Join([]string{pick("name", `"name"`), "id", "price", "day"}, comma) + end
		f.newRow = func(id int) string {
			return strings.Join([]string{
				pick("pen", `"pen"`, `"a ""b"", c"`, `19" rack`, "", `""`, ` "ink" `, "\"two\nlines\"", `="007"`),
				fmt.Sprintf(pick("%d", `"%d"`), id), pick("1.5", "1.50", "2.0", `"7.25"`, "", "2.4E+03", "-0.0"),
				pick("2024-01-13", `"2024-02-01"`, ""),
			}, comma) + pick("", "", "", comma)
		}
		return f
	}
	f := &oddFile{name: "odd.jsonl", gap: end, tail: pick("", end)}
	if kind == 1 {
		f = &oddFile{name: "odd.json", head: `{"title": "Stock", "rows": [` + end, gap: pick(",", ", ") + end, tail: `], "z": 1}` + pick("", end)}
	}
	f.newRow = func(id int) string {
		members := []string{
			fmt.Sprintf(`"id":%d`, id), `"name": ` + pick(`"é"`, `"\u00e9"`, `"a\/b"`, `""`, "null"), `"price" : ` + pick("1.5", "1.50", "2e1", "3"),
			`"at":` + pick(`{"y": [1, 2.0], "x":true}`, `{"x":false,"y":[ {"b":1,"a":2} ]}`),
		}
		r.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
		return pick("{", "{ ") + strings.Join(members, pick(",", ", ")) + "}"
	}
	return f
}

func (c *clone) saveAndCommit(name, text string) {
	c.t.Helper()
	must.Do(c.t, os.WriteFile(filepath.Join(c.folder, name), []byte(text), 0o644))
	must.Do(c.t, c.tree(func(w *worktree.Tree) error {
		_, err := w.Stage(c.t.Context(), []string{name}, worktree.Request{Key: []string{"id"}, AsIs: true})
		return err
	}))
	if _, err := c.api.Commit(c.t.Context(), repo.CommitRequest{Message: "edit"}); !errors.Is(err, repo.ErrNothing) {
		must.Do(c.t, err)
	}
	c.writeWorkbook()
}

func (c *clone) text(name string) string {
	c.t.Helper()
	data, err := os.ReadFile(filepath.Join(c.folder, name))
	must.Do(c.t, err)
	return string(data)
}

func TestClonesHaveEqualBytes(t *testing.T) {
	r := random.New(t)
	for round := range max(3, tier.Rounds(t, 21)) {
		f := newOddFile(r, round%3)
		ids := r.Perm(40)
		for _, id := range ids[:8] {
			f.rows = append(f.rows, f.newRow(id))
		}
		playOddEdits(t, r, f, ids)
	}
}

// playOddEdits has two users edit a file, first in turn and then concurrently, and checks that their files
// stay identical. The slice ids holds the keys of the file's rows, followed by unused keys.
func playOddEdits(t *testing.T, r *rand.Rand, f *oddFile, ids []int) {
	user := func(name string) local.User { return local.User{Home: t.TempDir(), Identity: name} }
	a, b := &clone{t: t, folder: filepath.Join(t.TempDir(), "a")}, &clone{t: t, folder: filepath.Join(t.TempDir(), "b")}
	var err error
	a.api, err = local.Init(t.Context(), a.folder, user("ada"))
	must.Do(t, err)
	a.saveAndCommit(f.name, f.text())
	b.api, _, err = local.Clone(t.Context(), b.folder, user("ben"), repo.CloneRequest{From: filepath.Join(a.folder, ".aergo")})
	must.Do(t, err)
	defer func() { must.Do(t, errors.Join(a.api.Close(), b.api.Close())) }()
	b.writeWorkbook()

	ids, unused := slices.Clone(ids[:len(f.rows)]), ids[len(f.rows):]
	for step := range 6 {
		if got, other := a.text(f.name), b.text(f.name); got != f.text() || other != f.text() {
			t.Fatalf("step %d: got\n%q and\n%q, want\n%q", step, got, other, f.text())
		}
		switch at := r.IntN(len(ids)); r.IntN(4) {
		case 0:
			f.rows[at] = f.newRow(ids[at])
		case 1:
			f.rows, ids = slices.Insert(f.rows, at, f.newRow(unused[step])), slices.Insert(ids, at, unused[step])
		case 2:
			f.rows, ids = slices.Delete(f.rows, at, at+1), slices.Delete(ids, at, at+1)
		case 3:
			r.Shuffle(len(ids), func(i, j int) { ids[i], ids[j], f.rows[i], f.rows[j] = ids[j], ids[i], f.rows[j], f.rows[i] })
		}
		a.saveAndCommit(f.name, f.text())
		b.pullWorkbook(a)
		a, b = b, a
	}

	sorted, inserted := *f, *f
	sorted.rows, inserted.rows = slices.Clone(f.rows), slices.Insert(slices.Clone(f.rows), 1, f.newRow(99))
	slices.Reverse(sorted.rows)
	a.saveAndCommit(f.name, sorted.text())
	b.saveAndCommit(f.name, inserted.text())
	a.pullWorkbook(b)
	b.pullWorkbook(a)
	if got := a.text(f.name); got != b.text(f.name) || !regexp.MustCompile(`\b99\b`).MatchString(got) {
		t.Fatalf("after a sort beside an insertion: got\n%q and\n%q", got, b.text(f.name))
	}
}
