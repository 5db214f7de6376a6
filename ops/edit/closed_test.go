package edit_test

import (
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// Only Ada can commit her call, so she would sign whatever else is uncommitted in the folder.
func TestWriterCannotOpenAContractBesideAnAdministratorsCall(t *testing.T) {
	ctx, w := t.Context(), repotest.NewWorld(t)
	ada := w.Init("town", "ada")
	w.Change(ada, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	_, err := ada.SetContract(ctx, "desk", []byte(
		"CREATE TABLE notes (id TEXT PRIMARY KEY); CREATE FUNCTION note() AS INSERT INTO notes (id) VALUES ('x'); END;"))
	must.Do(t, err)
	repotest.Apply(t, ada, `{"op":"put","table":"aergo.contracts","key":"desk","fields":{"closed":true}}`)
	repotest.Commit(t, ada, "a closed contract")
	repotest.Apply(t, ada, `{"call":"desk.note"}`)

	bob, err := repo.Open(w.Paths["town"], w.Options("bob", "town"))
	must.Do(t, err)
	defer bob.Close()
	_, err = bob.ApplyLines(ctx, repotest.Lines(`{"op":"put","table":"aergo.contracts","key":"desk","fields":{"closed":false}}`))
	if err == nil || !strings.Contains(err.Error(), "only an administrator") {
		t.Errorf("opening the contract ends with %v", err)
	}
}
