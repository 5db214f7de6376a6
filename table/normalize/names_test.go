package normalize

import (
	"slices"
	"testing"
)

func TestKnownNames(t *testing.T) {
	for _, c := range []struct{ names, known, want []string }{
		{[]string{"ID", " Name", "city"}, []string{"id", "name", "City"}, []string{"id", "name", "City"}},
		{[]string{"id", "ID"}, []string{"id"}, []string{"id", "ID"}},
		{[]string{"NAME"}, []string{"name", "Name"}, []string{"NAME"}},
		{[]string{"Größe", "x"}, []string{"GRÖßE"}, []string{"GRÖßE", "x"}},
	} {
		if got := KnownNames(c.names, c.known); !slices.Equal(got, c.want) {
			t.Errorf("%q with %q known are %q, want %q", c.names, c.known, got, c.want)
		}
	}
}
