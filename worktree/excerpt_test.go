package worktree_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/format"
	"aergo/internal/pieces"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree"
)

const (
	smallPieces = 256
	noPieces    = 1 << 26
	largeRows   = 1000
)

// ledger is a repository with one working file, whose stored copy is cut into pieces of pieceSize bytes.
type ledger struct {
	clone
	name      string
	pieceSize int
	saves     int
	excerpts  int // how often Status has read only excerpts
}

func newLedger(t *testing.T, name string, pieceSize int, data []byte, req worktree.Request) *ledger {
	t.Helper()
	l := &ledger{clone: clone{t: t, folder: filepath.Join(t.TempDir(), "ada")}, name: name, pieceSize: pieceSize}
	var err error
	l.api, err = local.Init(t.Context(), l.folder, local.User{Home: t.TempDir(), Identity: "ada"})
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, l.api.Close()) })
	l.save(data)
	req.Table = "t"
	if req.Key == nil {
		req.Key = []string{"id"}
	}
	must.Do(t, l.tree(func(w *worktree.Tree) error {
		w.Sharing.Share = worktree.ShareWorkbook
		_, err := w.Stage(l.context(), []string{name}, req)
		return err
	}))
	l.commitAndWrite()
	return l
}

func (l *ledger) context() context.Context {
	scale := pieces.ScaleIn(l.t.Context())
	scale.Size = l.pieceSize
	return pieces.WithScale(l.t.Context(), scale)
}

// save writes the working file, and gives it a modification time that no other version has.
func (l *ledger) save(data []byte) {
	l.saves++
	at := filepath.Join(l.folder, l.name)
	must.Do(l.t, os.WriteFile(at, data, 0o644))
	must.Do(l.t, os.Chtimes(at, time.Time{}, time.Unix(int64(1e9+l.saves), 0)))
}

func (l *ledger) read() []byte {
	data, err := os.ReadFile(filepath.Join(l.folder, l.name))
	must.Do(l.t, err)
	return data
}

// randomMark matches the end of a hidden key, which is random for a row that is not staged yet.
var randomMark = regexp.MustCompile(`-[a-z2-7]{6}`)

// status returns the file's status and changes as text, including any error.
func (l *ledger) status() string {
	var out strings.Builder
	err := l.tree(func(w *worktree.Tree) error {
		all, err := w.Status(l.context())
		if w.HasExcerpts(l.name) {
			l.excerpts++
		}
		fmt.Fprintf(&out, "%+v %+v\n", all, w.DamagedFiles())
		return errors.Join(err, w.Changes(l.context(), l.name, func(c format.Change) error {
			_, err := fmt.Fprintf(&out, "%q %t %t %v\n", randomMark.ReplaceAll(c.Tuple, nil), c.Added, c.Removed, c.Fields)
			return err
		}))
	})
	return fmt.Sprint(&out, err)
}

func (l *ledger) stage() (result string, err error) {
	err = l.tree(func(w *worktree.Tree) error {
		done, err := w.Stage(l.context(), []string{l.name}, worktree.Request{KeySeed: fmt.Sprint(l.saves)})
		result = fmt.Sprintf("%+v %v", done, err)
		return err
	})
	return result, err
}

// commitAndWrite commits, updates the working file, and returns the results of the write as text.
func (l *ledger) commitAndWrite() (result string) {
	if _, err := l.api.Commit(l.t.Context(), repo.CommitRequest{Message: "edit"}); !errors.Is(err, repo.ErrNothing) {
		must.Do(l.t, err)
	}
	must.Do(l.t, l.tree(func(w *worktree.Tree) error {
		done, err := w.Write(l.context())
		for _, f := range done {
			result += fmt.Sprintln(f.Rows, f.Rearranged, f.Disputed, f.Left, f.Notes, f.Recoded)
		}
		return err
	}))
	return result
}

func (l *ledger) apply(specs ...table.Spec) error {
	_, err := l.api.Apply(l.t.Context(), "put", slices.Collect(slices.Chunk(specs, 1)))
	return err
}

// contents returns the rows of the table, and the entries of the layout without their random keys.
func (l *ledger) contents() string {
	var rows []string
	must.Do(l.t, l.api.Rows(l.t.Context(), "t", "", func(row repo.Row) error {
		rows = append(rows, string(row.Tuple)+string(row.Data))
		return nil
	}))
	err := l.api.Rows(l.t.Context(), query.LayoutTable, "", func(row repo.Row) error {
		rows = append(rows, string(row.Data))
		return nil
	})
	if !errors.Is(err, repo.ErrNoTable) {
		must.Do(l.t, err)
	}
	slices.Sort(rows)
	return strings.Join(rows, "\n")
}

// ledgerPair holds two ledgers that receive the same commands. The first reads excerpts of its file, and the
// second reads the whole file.
type ledgerPair struct {
	t                *testing.T
	excerpted, whole *ledger
	history          []string
}

func (p *ledgerPair) wantSame(what string, fn func(l *ledger) string) {
	p.t.Helper()
	got, want := fn(p.excerpted), fn(p.whole)
	if got == want {
		return
	}
	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}
	at = max(at-200, 0)
	p.t.Fatalf("%s after %q:\nby excerpts: %.500q\nas a whole:  %.500q", what, p.history, got[at:], want[at:])
}

// dialect is a way to write the test's table as CSV.
type dialect struct {
	name       string
	head, foot string
	comma, end string
	isShuffled bool
	hasTextKey bool
	reading    *worktree.ReadSettings
	cells      func(i int) []string // returns name, amount, day and note; nil for defaults
}

var dialects = []dialect{
	{name: "plain"},
	{name: "shuffled", isShuffled: true},
	{name: "text keys", hasTextKey: true, head: "\ufeff", end: "\r\n"},
	{name: "shuffled text keys", hasTextKey: true, isShuffled: true, comma: "\t"},
	{name: "frame", head: "Stock\n\n", foot: "\nCounted by Ada\n", reading: &worktree.ReadSettings{LastRow: largeRows + 3}},
	{name: "German", comma: ";", reading: &worktree.ReadSettings{Encoding: "windows-1252"}, cells: func(i int) []string {
		return []string{fmt.Sprint("M\xfcller ", i), fmt.Sprintf("%d,%02d", i, i%100), fmt.Sprintf("%02d.03.2024", 1+i%28), ""}
	}},
	{name: "line breaks", cells: func(i int) []string {
		notes := []string{"\"two\nlines\"", `19" wide`, "\"a \"\"b\"\"\n\n7,c,1.00,,\n\"", `"needless"`, ""}
		return []string{fmt.Sprint("n", i), fmt.Sprintf("%d.%02d", i, i%100), "2024-01-13", notes[i%len(notes)]}
	}},
	{name: "rare cells", cells: func(i int) []string {
		cells := []string{fmt.Sprintf("%05d", i), fmt.Sprintf("%d.25", i), "", ""}
		if i%350 == 299 {
			cells[2] = "13/01/2024"
		}
		if i == 650 {
			cells[1] = "7.5"
		}
		return cells
	}},
	{name: "exceptions", cells: func(i int) []string {
		cells := []string{fmt.Sprint("n", i), fmt.Sprintf("%d.25", i), "2024-01-13", ""}
		if i%200 == 150 {
			cells[1] = "n/a"
		}
		return cells
	}},
}

// id returns the key with the number n. The initial rows use the multiples of 10.
func (d *dialect) id(n int) key.Component {
	if d.hasTextKey {
		return key.Text(fmt.Sprintf("%06d", n))
	}
	return key.Int(int64(n))
}

func (d *dialect) row(n int) string {
	cells := []string{fmt.Sprint("n", n), fmt.Sprintf("%d.%02d", n, n%97), "2024-01-13", "x"}
	if d.cells != nil {
		cells = d.cells(n / 10)
	}
	return d.id(n).String() + d.comma + strings.Join(cells, d.comma) + d.end
}

func (d *dialect) file(r *rand.Rand) []byte {
	if d.comma == "" {
		d.comma = ","
	}
	if d.end == "" {
		d.end = "\n"
	}
	rows := make([]string, largeRows)
	for i := range rows {
		rows[i] = d.row(10 * (i + 1))
	}
	if d.isShuffled {
		r.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	}
	return []byte(d.head + strings.ReplaceAll("id,name,amount,day,note", ",", d.comma) + d.end + strings.Join(rows, "") + d.foot)
}

var oddCells = []string{
	"", "7", "1.5", "3,50", "3.500", "n/a", "#N/A", "2024-02-30", "01/02/2024", "13.01.2024", "\"a\nb\"", `"open`, `closed"`, `"a""b"`,
	" x ", "\xe9", "é", "e\u0301", "=1+1", "150", "00150", "1E+05", "Total", "a,b", "a;b",
}

// edit makes a random change to a file, as a user or a program might, and returns the new bytes and a
// description. If isMild is set, the result can usually still be read by excerpts.
func (d *dialect) edit(r *rand.Rand, data []byte, isMild bool) (edited []byte, how string) {
	lines := strings.SplitAfter(string(data), "\n")
	pick := func() int {
		if r.IntN(8) == 0 {
			return max(len(lines)-1-r.IntN(5), 0)
		}
		return r.IntN(len(lines))
	}
	at, other := pick(), pick()
	setCell := func(column int, text func(old string) string) {
		content := strings.TrimRight(lines[at], "\r\n")
		cells := strings.Split(content, d.comma)
		cells[column%len(cells)] = text(cells[column%len(cells)])
		lines[at] = strings.Join(cells, d.comma) + lines[at][len(content):]
	}
	var n int
	_, _ = fmt.Sscanf(strings.TrimLeft(lines[at], "0"), "%d", &n) // 0 for a line that is no row

	edits := []func(){
		func() { setCell(1, func(string) string { return fmt.Sprint("v", r.IntN(1000)) }) },
		func() { setCell(2, func(old string) string { return "1" + old }) },
		func() { setCell(r.IntN(5), func(old string) string { return `"` + old + `"` }) },
		func() {
			lines = slices.Insert(lines, at, []string{d.end, strings.Repeat(d.comma, 4) + d.end}[r.IntN(2)])
		},
		func() { setCell(1+3*r.IntN(2), func(string) string { return oddCells[r.IntN(len(oddCells))] }) },
		func() { lines = slices.Insert(lines, at, d.row(max(n-1-r.IntN(9), 1))) },
		func() { lines = slices.Delete(lines, at, min(at+1+r.IntN(3), len(lines))) },

		func() { setCell(r.IntN(5), func(string) string { return oddCells[r.IntN(len(oddCells))] }) },
		func() { lines = slices.Insert(lines, at, lines[other]) },
		func() { setCell(0, func(string) string { return d.id(10 * (1 + r.IntN(largeRows))).String() }) },
		func() { lines = slices.Insert(lines, at, d.row(r.IntN(11*largeRows))) },
		func() { lines[at], lines[other] = lines[other], lines[at] },
		func() { lines = slices.Delete(lines, at, min(at+r.IntN(largeRows/2), len(lines))) },
		func() { lines = append(lines[:at], lines[at][:r.IntN(len(lines[at])+1)]) },
		func() { lines[at] = strings.TrimRight(lines[at], "\r\n") + []string{"\n", "\r\n", "\r", ""}[r.IntN(4)] },
		func() { setCell(0, func(old string) string { return strings.TrimLeft(old, "0") }) },
		func() {
			lines[at], lines[other] = strings.Replace(lines[at], d.comma, d.comma+`"`, 1), `"`+lines[other]
		},
		func() { lines[0] = []string{"\ufeff", "Title\n", "x"}[r.IntN(3)] + lines[0] },
		func() {
			lines = slices.Concat(lines[:min(at, other)], lines[max(at, other):], lines[min(at, other):max(at, other)])
		},
	}
	kind := r.IntN(len(edits))
	if isMild && d.isShuffled {
		kind = r.IntN(5)
	} else if isMild {
		kind = r.IntN(7)
	}
	edits[kind]()
	return []byte(strings.Join(lines, "")), fmt.Sprintf("edit %d of lines %d and %d", kind, at, other)
}

// change returns a random change to the table, such as another user might make.
func (d *dialect) change(r *rand.Rand) table.Spec {
	spec := table.Spec{Code: table.Put, Table: "t", Key: []key.Component{d.id(10 * (1 + r.IntN(largeRows)))}}
	amount, _ := value.ParsePlain(nil, value.TypeDecimal, []byte([]string{"3.25", "4", "0.125"}[r.IntN(7)%3]))
	switch r.IntN(6) {
	case 0:
		spec.Code = table.Del
	case 1:
		spec.Key[0] = d.id(r.IntN(11 * largeRows))
		fallthrough
	case 2, 3:
		spec.Fields = []value.Field{{Name: "amount", Enc: amount}}
	default:
		spec.Fields = []value.Field{{Name: "name", Enc: value.AppendText(nil, append(oddCells[:15:15], "ü", "ő")[r.IntN(17)])}}
	}
	return spec
}

// fileKind makes random edits for files of some format.
type fileKind interface {
	edit(r *rand.Rand, data []byte, isMild bool) (edited []byte, how string)
	change(r *rand.Rand) table.Spec
	// show returns the contents of a file that must be equal whether it was written by excerpts or as a
	// whole.
	show(data []byte) string
}

func (d *dialect) show(data []byte) string { return string(data) }

// runRandomSteps applies the same random file edits and table changes to both ledgers, and compares them
// after each command.
func (p *ledgerPair) runRandomSteps(r *rand.Rand, kind fileKind) {
	type versions [2][]byte // one per ledger, since workbooks differ in their version hashes
	read := func() versions { return versions{p.excerpted.read(), p.whole.read()} }
	save := func(data versions, how string) {
		p.history = append(p.history, how)
		p.excerpted.save(data[0])
		p.whole.save(data[1])
		p.wantSame("status", (*ledger).status)
	}
	edit := func(data versions, isMild bool) {
		seed, how := r.Uint64(), ""
		for i := range data {
			data[i], how = kind.edit(rand.New(rand.NewPCG(seed, 0)), data[i], isMild)
		}
		save(data, how)
	}
	put := func() {
		spec := kind.change(r)
		p.history = append(p.history, fmt.Sprint(spec.Code, spec.Key, spec.Fields))
		p.wantSame("put", func(l *ledger) string { return fmt.Sprint(l.apply(spec)) })
	}

	good, older := read(), read()
	for range 2 + tier.Rounds(p.t, 4) {
		data := read()
		for range 2 {
			edit(data, false)
		}
		save(data, "back")
		if r.IntN(12) == 0 { // a program saves an outdated version
			data = older
		}
		for range r.IntN(3) {
			edit(data, r.IntN(8) > 0)
			data = read()
		}
		if r.IntN(4) == 0 { // the table is ahead of the file
			put()
		}
		if r.IntN(4) > 0 {
			p.history = append(p.history, "add")
			var refusal error
			p.wantSame("add", func(l *ledger) (result string) {
				result, refusal = l.stage()
				return result
			})
			if refusal != nil {
				save(good, "back")
			}
			p.wantSame("commit", (*ledger).commitAndWrite)
			good = read()
		}

		older = read()
		for range r.IntN(3) {
			put()
		}
		p.wantSame("write", (*ledger).commitAndWrite)
		p.wantSame("file", func(l *ledger) string { return kind.show(l.read()) })
		p.wantSame("table", (*ledger).contents)
	}
}

func TestExcerptsOfCSVGiveTheResultsOfWholeFiles(t *testing.T) {
	excerpts, rounds := 0, tier.Rounds(t, len(dialects)+5)
	random.Each(t, rounds, func(t *testing.T, seed uint64) {
		r, d := rand.New(rand.NewPCG(seed, 0)), dialects[seed%uint64(len(dialects))]
		data, req := d.file(r), worktree.Request{Reading: d.reading}
		p := &ledgerPair{t: t, history: []string{d.name}}
		p.excerpted, p.whole = newLedger(t, "t.csv", smallPieces, data, req), newLedger(t, "t.csv", noPieces, data, req)
		p.runRandomSteps(r, &d)
		excerpts += p.excerpted.excerpts
		t.Logf("%s: %d comparisons of excerpts", d.name, p.excerpted.excerpts)
	})
	if excerpts < rounds {
		t.Errorf("only %d comparisons in %d rounds have read excerpts", excerpts, rounds)
	}
}

// ownFiles returns the paths below .aergo/files that match a pattern.
func (l *ledger) ownFiles(pattern string) []string {
	all, err := filepath.Glob(filepath.Join(l.folder, ".aergo", "files", pattern))
	must.Do(l.t, err)
	return all
}

func (l *ledger) replace(old, with string) {
	l.t.Helper()
	if !bytes.Contains(l.read(), []byte(old)) {
		l.t.Fatalf("the file lacks %q", old)
	}
	l.save(bytes.Replace(l.read(), []byte(old), []byte(with), 1))
}

func putName(id key.Component, name string) table.Spec {
	fields := []value.Field{{Name: "name", Enc: value.AppendText(nil, name)}}
	return table.Spec{Code: table.Put, Table: "t", Key: []key.Component{id}, Fields: fields}
}
