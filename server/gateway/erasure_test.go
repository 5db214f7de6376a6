package gateway

import (
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

func TestAValueThatAnotherProcessHasErasedIsNotServed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := w.addEmpty("people")
	first := s.commit("ada", "Add", `{"op":"put","table":"t","key":"a","fields":{"note":"swordfish"}}`)
	s.commit("ada", "Correct", `{"op":"put","table":"t","key":"a","fields":{"note":"none"}}`)
	g, path := w.gateway(), "/api/v1/repositories/people/-/rows?table=t&at="+first.Block.String()
	if text := get(t, g, "ada", path).Body.String(); !strings.Contains(text, "swordfish") {
		t.Fatalf("the rows are %s", text)
	}

	other := repotest.Open(t, w.folders["people"], repotest.Options(t, "bob"))
	_, err := other.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "a", Reason: "asked to"})
	must.Do(t, err)
	if text := get(t, g, "ada", path).Body.String(); strings.Contains(text, "swordfish") {
		t.Errorf("the rows are %s", text)
	}
}
