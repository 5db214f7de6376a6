package worktree_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/worktree"
)

// A commit proves its layout from the changed rows alone. A new clone rebuilds all rows, and is the judge.
func TestClonesGetTheBytesOfEachEditedCell(t *testing.T) {
	for _, pieceSize := range []int{smallPieces, noPieces} {
		for _, end := range []string{"\n", "\r\n"} {
			data := []byte("id,name,price" + end)
			for id := range 500 {
				data = fmt.Appendf(data, "%d,n%[1]d,1.25%s", id, end)
			}
			ada := newLedger(t, "t.csv", pieceSize, data, worktree.Request{})
			check := func(old, with string) {
				ada.commitEdit(old, with)
				if !bytes.Equal(ada.newClone().read(), ada.read()) {
					t.Fatalf("with pieces of %d bytes, a clone differs after %.40q", pieceSize, with)
				}
			}
			for _, cells := range []string{"x,2.50", `"x",1.25`, `"a,b",1.5`, " x,1.125", "007,3", "'=x,", "null,1.250"} {
				check(",n450,1.25", ","+cells)
				ada.commitEdit("450,"+cells, "450,n450,1.25")
			}
			check(string(data), strings.Replace(strings.ReplaceAll(string(data), end, ","+end), "price,", "price,note", 1))
		}
	}
}

// A new large file skips the default style, as if it had that already.
func TestLargeNewFilesHaveTheDefaultStyle(t *testing.T) {
	for _, cell := range []string{`"a,b"`, `"say ""hi"""`, "\"two\nlines\"", "O'Brien", "'=x", `"#N/A"`, `"[1,2]"`} {
		for _, step := range []int{1, 7} { // sorted, or not
			data := []byte("id,name\n")
			for i := range 500 {
				name := fmt.Sprint("n", i)
				if i%50 == 3 {
					name = cell
				}
				data = fmt.Appendf(data, "%d,%s\n", i*step%500, name)
			}
			ben := newLedger(t, "t.csv", smallPieces, data, worktree.Request{}).newClone()
			if !bytes.Equal(ben.read(), data) {
				t.Fatalf("a clone differs for %s", cell)
			}
			must.Do(t, ben.apply(putName(key.Int(3*int64(step)), "x,y"), putName(key.Int(900), "z,")))
			ben.commitAndWrite()
			if !bytes.Equal(ben.newClone().read(), ben.read()) {
				t.Errorf("the clones differ after a change beside %s", cell)
			}
		}
	}
}
