package main

import (
	"slices"
	"strings"
	"testing"

	"aergo/cmd/aergo/suggest"
)

// TestHabitsGetTheirHints types each word and option of other programs: none has become one of ours, or hides
// another.
func TestHabitsGetTheirHints(t *testing.T) {
	d := newDesk(t)
	d.must("init")
	for _, h := range slices.Concat(suggest.Words(), suggest.Options()) {
		if !strings.Contains(h.Hint, "aergo ") {
			t.Errorf("%s: the hint names no command: %s", h.Typed, h.Hint)
		}
		for _, way := range h.Ways() {
			code := d.run(t.Context(), append(way, "prices", "more")...)
			if code == 0 || !strings.HasSuffix(d.err.String(), "hint: "+h.Hint+"\n") {
				t.Errorf("aergo %s: exit code %d: %s", strings.Join(way, " "), code, d.err.String())
			}
		}
	}
}
