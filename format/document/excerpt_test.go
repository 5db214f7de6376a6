package document

import (
	"fmt"
	"strings"
	"testing"

	"aergo/format"
)

func TestHasSameLayoutSeesOneChangeAmongManyRows(t *testing.T) {
	var rows strings.Builder
	for i := range 10 * minExcerptRows {
		fmt.Fprintf(&rows, "- id: %d\n  name: n%[1]d\n", i)
	}
	before, opt := rows.String(), format.Options{Key: []string{"id"}}
	for edit, want := range map[string]bool{"other": true, "n50\n- id: 5000\n  name: new": true, "n50 # why": false, "n50\n": false} {
		after := strings.Replace(before, "n50", edit, 1)
		if got := HasSameLayout(YAML, []byte(before), []byte(after), opt, opt); got != want {
			t.Errorf("%q: got %t", edit, got)
		}
	}
}
