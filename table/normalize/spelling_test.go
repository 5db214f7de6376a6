package normalize

import (
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/internal/test/random"
	"aergo/repo/state/key"
	"aergo/table/value"
)

func TestCanonicalKeyJoinsEqualSpellings(t *testing.T) {
	digits, _ := new(big.Int).SetString("12345678901234567890", 10)
	for _, same := range [][]key.Component{
		{key.Int(1), key.Text("1"), key.Text("1.0"), key.Text("1.00")},
		{key.Int(-7), key.Text("-7"), key.Text("-7.0")},
		{key.BigInt(digits), key.Text("12345678901234567890")},
		{key.Text("Zo\u00eb"), key.Text("Zoe\u0308")},
	} {
		for _, a := range same {
			for _, b := range same {
				if CanonicalKey([]key.Component{a}) != CanonicalKey([]key.Component{b}) {
					t.Errorf("%v and %v have nothing in common", a, b)
				}
				if a != b && !slices.ContainsFunc(KeyVariants([]key.Component{a}), func(o []key.Component) bool { return o[0] == b }) {
					t.Errorf("%v is no other spelling of %v", b, a)
				}
			}
		}
	}
}

func TestCanonicalKeySeparatesDistinctKeys(t *testing.T) {
	all := []key.Component{
		key.Text("02134"), key.Text("2134"), key.Text("1.10"), key.Text("1.1"), key.Text("-0"),
		key.Text("0"), key.Text("1."), key.Text("1"), key.Text(" 1"), key.Text("+1"),
		key.Text("e"), key.Text("\u00e9"), key.Text(""), key.Text("."), key.Text("1e2"), key.Int(100), key.Bytes([]byte{1}), key.Text("01"),
	}
	for i, a := range all {
		for _, b := range all[:i] {
			if CanonicalKey([]key.Component{a}) == CanonicalKey([]key.Component{b}) {
				t.Errorf("%v and %v are taken for one", a, b)
			}
		}
	}
}

// Every variant of a key has the same canonical form as the key, and IsCanonicalKey reports which variant is
// written in that form.
func TestKeyVariantsShareCanonicalForm(t *testing.T) {
	r := random.New(t)
	for range 2000 {
		comps := randomKey(r)
		others := KeyVariants(comps)
		if len(others) > maxVariants {
			t.Fatalf("%v has %d other spellings", comps, len(others))
		}
		for _, other := range append(others, comps) {
			if CanonicalKey(other) != CanonicalKey(comps) {
				t.Fatalf("%v and %v have nothing in common", comps, other)
			}
			allTexts := !slices.ContainsFunc(other, func(c key.Component) bool { return c.Type() != key.TypeText })
			if tuple := key.Append(nil, other...); allTexts && IsCanonicalKey(tuple) != (string(tuple) == CanonicalKey(comps)) {
				t.Fatalf("%v is common: %v", other, IsCanonicalKey(tuple))
			}
		}
	}
}

func randomKey(r *rand.Rand) []key.Component {
	words := []string{"1", "1.0", "01", "a", "Zo\u00eb", "Zoe\u0308", "-3", "-3.00", "", "1.5", "\ud55c"}
	comps := make([]key.Component, 1+r.IntN(4))
	for i := range comps {
		comps[i] = key.Text(words[r.IntN(len(words))])
		if r.IntN(3) == 0 {
			comps[i] = key.Int(int64(r.IntN(5) - 2))
		}
	}
	return comps
}

func TestValuesThatAreEqual(t *testing.T) {
	read := func(s string) []byte {
		enc, err := value.ParseJSON([]byte(s))
		if err != nil {
			t.Fatal(err)
		}
		return enc
	}
	for _, c := range []struct {
		a, b         string
		equal, plain bool
	}{
		{"7", "7.00", true, true}, {"7.0", "7.00", true, true}, {"7", "7.01", false, false},
		{"7", `"7"`, false, true}, {`"a"`, `"a"`, true, true},
		{"null", `""`, false, true}, {"true", `"true"`, false, true}, {"-0.5", "-0.50", true, true},
		{"-0.5", "0.5", false, false}, {"[1]", "[1.0]", false, false},
	} {
		if got := value.Equal(read(c.a), read(c.b)); got != c.equal {
			t.Errorf("%s equals %s: %v", c.a, c.b, got)
		}
		if got := SamePlain(read(c.b), read(c.a)); got != c.plain {
			t.Errorf("%s stands like %s: %v", c.a, c.b, got)
		}
	}
	for number, want := range map[string]string{"3": "3.00", "3.125": "3.125", "2.750": "2.75", "-10.000": "-10.00", "0.000": "0.00"} {
		if got := string(value.AppendPlain(nil, AtScale(read(number), 2))); got != want {
			t.Errorf("%s with two digits is %s, want %s", number, got, want)
		}
	}
}
