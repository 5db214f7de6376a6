package worktree_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/worktree"
)

// withoutKey is a dialect whose column id is no key.
type withoutKey struct {
	*dialect
	mark string // the end of the first rows' hidden keys
}

func newKeylessLedger(t *testing.T, d *dialect, pieceSize int, data []byte) (*ledger, withoutKey) {
	l := newLedger(t, "t.csv", pieceSize, data, worktree.Request{Reading: d.reading, Key: []string{hiddenkey.Column}})
	return l, withoutKey{d, l.markOfKeys()}
}

func (l *ledger) markOfKeys() (mark string) {
	must.Do(l.t, l.api.Rows(l.t.Context(), "t", "", func(row repo.Row) error {
		mark = string(randomMark.Find(row.Tuple))
		return nil
	}))
	return mark
}

// keyOf returns the hidden key of the row that has the number n, or would have it.
func (k withoutKey) keyOf(n int) key.Component {
	return key.Text(strings.TrimSuffix(fmt.Sprintf("%07d.%d", n/10, n%10), ".0") + k.mark)
}

func (k withoutKey) change(r *rand.Rand) table.Spec {
	spec := k.dialect.change(r)
	var n int
	_, _ = fmt.Sscanf(spec.Key[0].String(), "%d", &n) // a number
	spec.Key[0] = k.keyOf(n)
	if n%10 != 0 {
		spec.Code = table.Insert
	}
	return spec
}

func TestExcerptsWithoutAKeyGiveTheResultsOfWholeFiles(t *testing.T) {
	excerpts, rounds := 0, tier.Rounds(t, len(dialects))
	random.Each(t, rounds, func(t *testing.T, seed uint64) {
		r, d := rand.New(rand.NewPCG(seed, 0)), dialects[seed%uint64(len(dialects))]
		data := d.file(r)
		p := &ledgerPair{t: t, history: []string{d.name}}
		var kind withoutKey
		p.excerpted, kind = newKeylessLedger(t, &d, smallPieces, data)
		p.whole, _ = newKeylessLedger(t, &d, noPieces, data)
		p.runRandomSteps(r, kind)
		excerpts += p.excerpted.excerpts
	})
	if excerpts < rounds {
		t.Errorf("only %d comparisons in %d rounds have read excerpts", excerpts, rounds)
	}
}

func TestEditsWithoutAKeyTouchFewPieces(t *testing.T) {
	d := dialects[0]
	l, kind := newKeylessLedger(t, &d, smallPieces, d.file(nil))
	must.Do(t, os.WriteFile(l.piecesWith(d.row(5000))[0], []byte("damaged"), 0o644)) // reading the whole copy would fail

	for _, edit := range [][3]string{
		{"n8000,", "edited,", "Added:0 Changed:1 Removed:0"},
		{d.row(7000), d.row(7000) + d.row(7000), "Added:1 Changed:0 Removed:0"},
		{d.row(9000), "", "Added:0 Changed:0 Removed:1"},
	} {
		l.replace(edit[0], edit[1])
		l.wantStatus(edit[2])
		l.mustStage()
		l.commitAndWrite()
	}
	added := putName(kind.keyOf(6505), "new")
	added.Code = table.Insert
	must.Do(t, l.apply(putName(kind.keyOf(6000), "written"), added))
	l.commitAndWrite()
	l.replace("\n6000,written,", "\n6000,again,")
	l.replace(d.row(6500)+",new,", d.row(6500)+",new,1.00")
	l.wantStatus("Added:0 Changed:2 Removed:0")
}

// A line that is deleted and typed again gives the file its old bytes, and so its old index, but another key.
func TestAnIndexOutlivesTheKeysOfItsRows(t *testing.T) {
	d := dialects[0]
	l, kind := newKeylessLedger(t, &d, smallPieces, d.file(nil))
	moved := table.Spec{Code: table.Insert, Table: "t", Key: []key.Component{kind.keyOf(2005)}}
	must.Do(t, l.api.Rows(t.Context(), "t", "", func(row repo.Row) error {
		if strings.Contains(string(row.Data), "n5000") {
			moved.Fields = table.FieldList([]byte(string(row.Data)))
		}
		return nil
	}))
	index, data := l.ownFiles("*.index")[0], l.read()
	stale, err := os.ReadFile(index)
	must.Do(t, err)
	must.Do(t, l.apply(moved, table.Spec{Code: table.Del, Table: "t", Key: []key.Component{kind.keyOf(5000)}}))
	l.commitAndWrite()
	l.save(data)
	l.mustStage()
	l.commitAndWrite()
	must.Do(t, os.WriteFile(index, stale, 0o644))

	must.Do(t, l.apply(putName(kind.keyOf(2005), "written")))
	l.commitAndWrite()
	if want := strings.Replace(string(data), "n5000", "written", 1); string(l.read()) != want {
		t.Errorf("the row in the middle of the file has not got its change: %s", l.status())
	}
}

// Whether such rows pair depends on which columns are labels or constant, and an excerpt may differ in that.
func TestRowsThatMayPairOtherwiseAreMatchedAmongAllRows(t *testing.T) {
	d := dialects[0]
	l, _ := newKeylessLedger(t, &d, smallPieces, d.file(nil))
	data := l.read()
	for row, want := range map[string]string{
		"1,other,0.50,2024-02-14,y\n": "Added:1 Changed:0 Removed:1",
		"1,n5000,0.50,2024-02-14,y\n": "Added:0 Changed:1 Removed:0",
	} {
		l.save(data)
		l.replace(d.row(5000), row)
		l.wantStatus(want)
	}
	if l.excerpts < 2 {
		t.Errorf("only %d comparisons have read excerpts", l.excerpts)
	}
}

// The excerpt alone would take the names for labels, and the last column for a constant.
func TestOmittedRowsCountForAColumn(t *testing.T) {
	text := "name,a,b,c\n"
	for n := range 2000 {
		name, c := "n"+strings.Map(func(r rune) rune { return r - '0' + 'a' }, fmt.Sprint(n)), 0
		if n >= 900 && n < 1400 {
			name, c = "same", n
		}
		text += fmt.Sprintf("%s,%d,%d,%d\n", name, n, n, c)
	}
	l, _ := newKeylessLedger(t, &dialects[0], smallPieces, []byte(text))
	for row, want := range map[string]string{
		"nbhaa,-1,-1,-1":  "Added:1 Changed:0 Removed:1",
		"other,-1,1700,0": "Added:0 Changed:1 Removed:0",
	} {
		l.save([]byte(strings.Replace(text, "nbhaa,1700,1700,0", row, 1)))
		l.wantStatus(want)
	}
	if l.excerpts < 2 {
		t.Errorf("only %d comparisons have read excerpts", l.excerpts)
	}
}

// keylessWorkbook is a workbook whose column id is no key.
type keylessWorkbook struct {
	largeWorkbook
	keys withoutKey
}

func (b keylessWorkbook) change(r *rand.Rand) table.Spec {
	spec := b.largeWorkbook.change(r)
	spec.Key[0] = b.keys.keyOf(10 * (1 + r.IntN(bookRows)))
	return spec
}

func TestExcerptsOfWorkbooksWithoutAKeyGiveTheResultsOfWholeFiles(t *testing.T) {
	excerpts, rounds := 0, tier.Rounds(t, 14)
	random.Each(t, rounds, func(t *testing.T, seed uint64) {
		r, b := rand.New(rand.NewPCG(seed, 0)), keylessWorkbook{largeWorkbook: largeWorkbook{t: t, isFilled: seed%4 == 3}}
		data, p, req := b.file(r), &ledgerPair{t: t}, worktree.Request{Key: []string{hiddenkey.Column}}
		p.excerpted, p.whole = newLedger(t, "t.xlsx", smallPieces, data, req), newLedger(t, "t.xlsx", noPieces, data, req)
		b.keys.mark = p.whole.markOfKeys()
		p.runRandomSteps(r, b)
		excerpts += p.excerpted.excerpts
	})
	if excerpts == 0 {
		t.Errorf("no comparison in %d rounds has read excerpts", rounds)
	}
}
