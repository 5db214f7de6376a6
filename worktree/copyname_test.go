package worktree

import "testing"

func TestClassifyCopy(t *testing.T) {
	for added, want := range map[string]copyKind{
		" (Ada's conflicted copy 2026-03-02)":    certainCopy,
		" (In Konflikt stehende Kopie von Ada)":  certainCopy,
		"_conflict-20260302-093612":              certainCopy,
		".sync-conflict-20260302-093612-ABCDEFG": certainCopy,
		"-DESKTOP-AB12CD3":                       certainCopy,
		"[Conflict]":                             certainCopy,
		"_conf(1)":                               certainCopy,
		" (1)":                                   possibleCopy,
		" 2":                                     possibleCopy,
		"-Ada’s MacBook Pro":                     possibleCopy,
		"":                                       noCopy,
		"-2027":                                  noCopy,
		"-conflicts":                             noCopy,
		"s (conflicted copy)":                    noCopy,
		" (conflicted copy)/other":               noCopy,
	} {
		if got := classifyCopy("data/people"+added+".csv", "data/people.csv"); got != want {
			t.Errorf("%q: kind %d, want %d", added, got, want)
		}
	}
}
