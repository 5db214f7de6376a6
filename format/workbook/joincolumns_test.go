package workbook

import (
	"maps"
	"testing"
)

func TestJoinFields(t *testing.T) {
	type fields = map[string]string
	for name, c := range map[string]struct{ base, a, b, want fields }{
		"two columns":          {nil, fields{"count": "n"}, fields{"price": "eur"}, fields{"count": "n", "price": "eur"}},
		"the same name":        {nil, fields{"count": "n"}, fields{"count": "n"}, fields{"count": "n"}},
		"renamed again":        {fields{"x": "n"}, fields{"x": "n", "y": "eur"}, fields{"z": "n"}, fields{"z": "n", "y": "eur"}},
		"renamed back":         {fields{"count": "n"}, fields{}, fields{"count": "n", "price": "eur"}, fields{"price": "eur"}},
		"two names":            {nil, fields{"count": "n"}, fields{"left": "n"}, nil},
		"one name for the two": {nil, fields{"count": "n"}, fields{"count": "eur"}, nil},
	} {
		for _, sides := range [][2]fields{{c.a, c.b}, {c.b, c.a}} {
			if got, ok := JoinFields(c.base, sides[0], sides[1]); ok != (c.want != nil) || !maps.Equal(got, c.want) {
				t.Errorf("%s: got %v, want %v", name, got, c.want)
			}
		}
	}
}
