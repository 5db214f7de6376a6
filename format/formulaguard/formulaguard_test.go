package formulaguard

import (
	"bytes"
	"testing"
)

func TestAdd(t *testing.T) {
	for text, want := range map[string]string{
		"=1+1": "'=1+1", " =A1": "' =A1", "+cmd|' /C calc'!A0": "'+cmd|' /C calc'!A0", "-2+3": "'-2+3", "-A1": "'-A1",
		"@SUM(A1)": "'@SUM(A1)", "\t=A1": "\t'=A1", "a;=A1": "a;'=A1", "a,+SUM(A1)": "a,'+SUM(A1)", "'=A1": "''=A1", "＝A1": "'＝A1",
		"": "", "-": "", "=": "", "-5": "", "-1.5e-3": "", "+49 30 123": "", "+1 (555) 010-0100": "",
		"@ada": "", "red, -blue": "", "'tis": "",
	} {
		if want == "" {
			want = text
		}
		if got := Add([]byte(text)); string(got) != want {
			t.Errorf("Add(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestIsFormulaAgreesWithAdd(t *testing.T) {
	for _, before := range []string{"", " ", `"`, "a", "a;", "a, ", "a\n"} {
		for _, rest := range []string{"", "=1", "＝1", "+a(", "＠a|", "-a", "-1", "@a"} {
			text := []byte(before + rest)
			if got := IsFormula(text); got == bytes.Equal(Add(text), text) {
				t.Errorf("IsFormula(%q) = %t", text, got)
			}
		}
	}
}

func FuzzRemoveUndoesAdd(f *testing.F) {
	for _, seed := range []string{"=A1", "''=A1;'=B1", "-1;=A1", "a,-b,=c(", "' '=1", ";", "'", "-1,'"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		guarded := Add(text)
		if IsFormula(guarded) {
			t.Errorf("%q is still a formula as %q", text, guarded)
		}
		if got := Remove(guarded); !bytes.Equal(got, text) {
			t.Errorf("%q comes back from %q as %q", text, guarded, got)
		}
	})
}

func TestAddToCallsGuardsOnlyCalls(t *testing.T) {
	for text, want := range map[string]string{
		"- used in Nepou (1994)": "- used in Nepou (1994)", "-a SUM(1)": "'-a SUM(1)", "=SUM (1)": "'=SUM (1)", "-a b+SUM (1)": "'-a b+SUM (1)",
		"-ing": "-ing", "+3V3": "+3V3", "=A1*(2+B1)": "=A1*(2+B1)", "-2 (about)": "-2 (about)", "- done!": "- done!", "f(x);=A1": "f(x);=A1",
		"'=SUM(A1)": "'=SUM(A1)", "=SUM (A1)": "'=SUM (A1)", "-2+LOG10(A1)": "'-2+LOG10(A1)", "@cmd|x": "'@cmd|x",
		"a, -ng for me (speaker), f(x)": "a, -ng for me (speaker), f(x)", `a;=1&";"&NOW()`: `a;'=1&";"&NOW()`, "a;=1,NOW()": "a;'=1,NOW()",
		"a;=NOW()": "a;'=NOW()", "=[b]c!A1": "'=[b]c!A1", "='file:///b'#$c.A1": "'='file:///b'#$c.A1",
	} {
		if got := AddToCalls([]byte(text)); string(got) != want {
			t.Errorf("%s became %s, want %s", text, got, want)
		}
	}
}
