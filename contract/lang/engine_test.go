package lang_test

import (
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/table/value"
)

func parseValue(t *testing.T, json string) lang.Value {
	t.Helper()
	enc, err := value.ParseJSON([]byte(json))
	must.Do(t, err)
	v, err := lang.OfAny(enc)
	must.Do(t, err)
	return v
}

// TestValuesSortByKindThenContent pins the ordering on which blocks depend: values sort by kind first, then
// numbers numerically and texts bytewise.
func TestValuesSortByKindThenContent(t *testing.T) {
	ascending := []string{`null`, `false`, `true`, `-1`, `1.5`, `10`, `""`, `"Z"`, `"a"`, `"ä"`, `[1]`}
	for i, a := range ascending {
		for j, b := range ascending {
			x, y := parseValue(t, a), parseValue(t, b)
			if c := lang.Compare(x, y); c < 0 != (i < j) || c > 0 != (i > j) {
				t.Errorf("%s compares with %s as %d", a, b, c)
			}
			if same := string(x.Identity(nil)) == string(y.Identity(nil)); same != (i == j) {
				t.Errorf("%s and %s have one identity: %v", a, b, same)
			}
		}
	}
	if string(parseValue(t, `1.50`).Identity(nil)) != string(parseValue(t, `1.5`).Identity(nil)) {
		t.Error("1.50 and 1.5 have two identities")
	}
}

func TestConditionIsMetOnlyByComparableValues(t *testing.T) {
	for _, c := range []struct {
		column   string
		relation lang.Relation
		than     string
		want     bool
	}{
		{`1.0`, lang.Equal, `1`, true},
		{`1`, lang.Less, `1`, false},
		{`1`, lang.AtMost, `1`, true},
		{`"b"`, lang.Greater, `"a"`, true},
		{`0`, lang.AtLeast, `1`, false},
		{`null`, lang.Equal, `null`, false},
		{`null`, lang.Less, `1`, false},
		{`"n/a"`, lang.Greater, `1`, false},
	} {
		if got := (lang.Condition{Relation: c.relation, Value: parseValue(t, c.than)}).IsMetBy(parseValue(t, c.column)); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestFileValueIsRefusedByOfButKeptByOfAny(t *testing.T) {
	enc := value.AppendFile(nil, object.FileRef{SizeBytes: 3, Hash: object.Sum([]byte("abc"))})
	if _, err := lang.Of(enc); err == nil || err.Error() != lang.NoFiles {
		t.Errorf("Of takes a file: %v", err)
	}
	file, err := lang.OfAny(enc)
	must.Do(t, err)
	if back, err := file.Append(nil); err != nil || file.Kind() != lang.File || string(back) != string(enc) {
		t.Errorf("a file comes back as %x, %v", back, err)
	}
}
