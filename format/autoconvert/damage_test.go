package autoconvert

import (
	"slices"
	"testing"
)

func TestDamageIsToldFromEdits(t *testing.T) {
	for _, c := range []struct {
		before        string
		damage, edits []string
	}{
		{"Иван", []string{"????", "????????", "Ð˜Ð²Ð°Ð½"}, []string{"?", "???", "Ivan", "Иван?", ""}},
		{"Müller", []string{"M?ller", "M\ufffdller", "MÃ¼ller", "MÃƒÂ¼ller", "M√ºller"}, []string{"Muller", "Möller", "M?ller jr"}},
		{"MÃ¼ller", nil, []string{"Müller"}},
		{"Łódź", []string{"?ód?", "?ódz"}, []string{"Lodz"}},
		{"ok 🙂", []string{"ok ?", "ok ??"}, []string{"ok"}},
		{"9912140633508847", []string{"9912140633508840", "9912140633508850"}, []string{"9912140633508841", "9912140633508800"}},
		{"SEPT2", []string{"2-Sep", "Sep-02", "02. Sep", "2026-09-02", "9/2/2026"}, []string{"SEPT3", "SEPTIN2", "3-Sep", "2-Oct"}},
		{"MARCH1", []string{"1-Mar", "01. Mrz"}, []string{"MARCHF1"}},
		{"1.5", []string{"01. Mai", "01.05.2026"}, []string{"15", "5.1"}},
		{"1.234", []string{"1234"}, []string{"12.34", "1235", "-1234", ""}},
		{"52.520008", []string{"52.520.008", "52520008"}, []string{"52.520009"}},
	} {
		for _, after := range slices.Concat(c.damage, c.edits) {
			got := slices.ContainsFunc(Conversions(c.before), func(m Conversion) bool { return m.IsSame(c.before, after) })
			if want := slices.Contains(c.damage, after); got != want {
				t.Errorf("%q for %q: damage is %t, want %t", after, c.before, got, want)
			}
		}
	}
}
