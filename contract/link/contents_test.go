package link

import (
	"testing"

	"aergo/repo/object"
)

func TestAMalformedSchemaProvesNothing(t *testing.T) {
	for name, schema := range map[string][]byte{
		"no row":                    {0xff},
		"announced fields are gone": object.AppendArray(nil, 2*(MaxFields+1)),
	} {
		_, err := (&Contents{Table: "orders"}).table(schema)
		if want := errUnproven(); err == nil || err.Error() != want.Error() {
			t.Errorf("%s: got %v, want %v", name, err, want)
		}
	}
}
