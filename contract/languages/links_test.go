package languages_test

import (
	"testing"

	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/link"
	"aergo/internal/test/contracttest"
	"aergo/repo/editions"
	"aergo/table/value"
)

func TestOnlyEdition3QuotesRenamedTables(t *testing.T) {
	renamed := contracttest.RemoteTable{Name: "orders", NewName: "sales", Columns: []string{"id"}, KeyType: value.TypeText}
	proof := link.Proof{Contents: renamed.Prove(t)}
	args := []lang.Value{lang.OfText("acme"), contracttest.Value(proof.Encode())}

	for edition, want := range map[uint64]int{editions.Edition2: 0, editions.Edition3: 1} {
		links := languages.Builtins(edition)[0].New(link.Contract)
		if got := len(links.Defines(links.Function("quote"), args)); got != want {
			t.Errorf("a quote in edition %d makes %d tables, want %d", edition, got, want)
		}
	}
}
