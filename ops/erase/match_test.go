package erase

import "testing"

func TestFormerResultsOfFormulasAreSearched(t *testing.T) {
	for part, want := range map[string]bool{
		`<c><f>A1</f><!--was str Ada Quax&#45;Ley--></c>`:               true,
		`<table:table-cell><!--was sQuax&#45;Ley--></table:table-cell>`: true,
		`<c><!--was --><!--Quax-Ley--></c>`:                             false,
	} {
		if got := newMatcher([]string{"quax-ley"}, true).inXML([]byte(part)); got != want {
			t.Errorf("%s: found is %t", part, got)
		}
	}
}
