//go:build long

package replica

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// lookup is a contract that uses the note of row x as a key, so that the note appears in access lists.
const lookup = `CREATE TABLE t (id TEXT PRIMARY KEY, note TEXT);
CREATE TABLE seen (id INTEGER PRIMARY KEY, note TEXT);
CREATE FUNCTION look(n INTEGER) AS
  LET named = (SELECT note FROM t WHERE id = 'x');
  LET found = (SELECT note FROM t WHERE id = named);
  DELETE FROM t WHERE id = found;
  INSERT INTO seen (id) VALUES (n);
END;`

// Delegates must agree on a block with access lists, and on the erasure of a value that appears in these
// lists. One delegate is offline during both.
func TestLongAccessListsInANetwork(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		for _, name := range w.names {
			w.member(name).start()
		}
		d0, away := w.member("d0"), w.member("d1")
		must.Do(t, d0.node.DoAlone(t.Context(), d0.repo, func(r *repo.Repo) error {
			if _, err := r.SetContract(t.Context(), "lookup", []byte(lookup)); err != nil {
				return err
			}
			_, err := r.Commit(t.Context(), repo.CommitRequest{Message: "Contract"})
			return err
		}))
		submitNote(t, d0, "x", secret)
		away.stop()

		var calls strings.Builder
		for i := range 200 {
			fmt.Fprintf(&calls, `{"call":"lookup.look","args":[%d]}`+"\n", i)
		}
		sent, err := d0.repo.SubmitLines(t.Context(), strings.NewReader(calls.String()),
			repo.SubmitRequest{As: "d0", Branch: "master", Wait: repo.UntilNow})
		must.Do(t, err)
		_, err = d0.repo.Submission(t.Context(), "master", sent.Batch, repo.UntilFinal)
		must.Do(t, err)
		submitNote(t, d0, "x", "call back")
		inLists := func(holder string) bool { return strings.HasPrefix(holder, "access lists") }
		if !slices.ContainsFunc(repotest.Holders(t, d0.disk, secret), inLists) {
			t.Fatal("the secret is in no list")
		}

		eraseAt(t, d0)
		submitNote(t, d0, "later", "1")
		away.start()
		for _, name := range w.names {
			wantErased(t, w.member(name), "later")
		}
		wantErased(t, w.join("late"), "later")
	})
}
