package txview

import (
	"testing"

	"aergo/table"
	"aergo/table/migration"
	"aergo/table/value"
)

func TestConversionIsPutIntoWords(t *testing.T) {
	name, text := migration.Conversion{To: migration.Column{Name: "price", ID: "price"}, Using: "price / 100"}.Note(&table.Schema{})
	got := describeDefinition(value.Field{Name: table.NoteField(name), Enc: value.AppendText(nil, text)})
	if want := "price: older rows get price / 100"; got != want {
		t.Errorf("the words are %q, want %q", got, want)
	}
}
