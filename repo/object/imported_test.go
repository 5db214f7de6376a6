package object_test

import (
	"strings"
	"testing"

	"aergo/repo/object"
)

func TestImportedReadsBackAndOtherFormsAreIgnored(t *testing.T) {
	want := object.Imported{Commit: "c0ffee", Branch: "main", Author: "Ada", AuthoredMillis: 1, CommittedMillis: 2, IsSelection: true}
	all := want.AddTo([]object.Extension{{ID: object.ExtensionImported + 1}})
	if got := object.ImportedIn(all); got != want || all[0].ID != object.ExtensionImported || all[0].Critical {
		t.Fatalf("got %+v from %v", got, all)
	}
	if none := (object.Imported{}).AddTo(nil); none != nil {
		t.Errorf("a zero value added %v", none)
	}

	for name, other := range map[string][]object.Extension{
		"cut":       {{ID: object.ExtensionImported, Data: all[0].Data[:len(all[0].Data)-1]}},
		"no commit": object.Imported{Author: "Ada"}.AddTo(nil),
		"long text": object.Imported{Commit: strings.Repeat("c", 257)}.AddTo(nil),
		"late time": object.Imported{Commit: "c", AuthoredMillis: 1 << 63}.AddTo(nil),
	} {
		if got := object.ImportedIn(other); got != (object.Imported{}) {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
