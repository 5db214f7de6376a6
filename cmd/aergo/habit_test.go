package main

import (
	"slices"
	"strings"
	"testing"

	"aergo/cmd/aergo/suggest"
)

// TestHabitsGetTheirHints types each command and option that users know from other programs, and expects its
// hint. So none of them has become a real aergo command or option, and no hint hides another.
func TestHabitsGetTheirHints(t *testing.T) {
	d := newRunner(t)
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
