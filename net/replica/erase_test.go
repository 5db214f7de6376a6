package replica

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

const secret = "hunter2-hunter2"

// submitNote submits a row with a note to a member, and waits until the row is final at that member.
func submitNote(t *testing.T, m *member, key, text string) {
	t.Helper()
	line := fmt.Sprintf(`{"op":"put","table":"t","key":%q,"fields":{"note":%q}}`, key, text)
	sent, err := m.repo.SubmitLines(t.Context(), strings.NewReader(line),
		repo.SubmitRequest{As: "d0", Branch: "master", Message: key, Wait: repo.UntilNow})
	must.Do(t, err)
	out, err := m.repo.Submission(t.Context(), "master", sent.Batch, repo.UntilFinal)
	must.Do(t, err)
	if !out.Held() {
		t.Fatalf("%s: %+v", line, out)
	}
}

// eraseAt erases the note of row x through the member's node.
func eraseAt(t *testing.T, m *member) (out repo.EraseResult) {
	t.Helper()
	must.Do(t, m.node.DoAlone(t.Context(), m.repo, func(r *repo.Repo) (err error) {
		out, err = r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Fields: []string{"note"}, Reason: "pasted"})
		return err
	}))
	return out
}

// wantErased waits until a member has the row with the given key. It then checks that the member's disk has
// no trace of the secret, and that the rest of the repository is intact.
func wantErased(t *testing.T, m *member, key string) {
	t.Helper()
	must.Become(t, m.name+" has row "+key, func() bool {
		_, err := m.repo.Get(t.Context(), "t", key, "master")
		return err == nil
	})
	if in := repotest.Holders(t, m.disk, secret); len(in) > 0 {
		t.Errorf("%s has the secret in %v", m.name, in)
	}
	repotest.Sound(t, m.repo)
	row, err := m.repo.Get(t.Context(), "t", "x", "master")
	must.Do(t, err)
	if !bytes.Contains(row.Fields[0].Enc, []byte("call back")) {
		t.Errorf("%s: the note is %q", m.name, row.Fields[0].Enc)
	}
}

// TestEraseInANetwork erases a secret while two of seven delegates are offline: one that has stored the
// secret, and one that never received it. In the end no delegate may have the secret, and all must keep
// agreeing on new blocks.
func TestEraseInANetwork(t *testing.T) {
	for name, far := range map[string]uint64{"block by block": 0, "by a snapshot": 5} {
		t.Run(name, func(t *testing.T) { withSimulatedTime(t, func(t *testing.T) { eraseInANetwork(t, far) }) })
	}
}

func eraseInANetwork(t *testing.T, far uint64) {
	w := newWorld(t, 7)
	for _, name := range w.names {
		w.member(name).farBehind = far
		w.member(name).start()
	}
	d0, hasSecret, missed := w.member("d0"), w.member("d1"), w.member("d2")
	submitNote(t, d0, "y", "first")
	missed.stop()
	submitNote(t, d0, "x", secret)
	submitNote(t, hasSecret, "z", "beside it")
	if len(repotest.Holders(t, hasSecret.disk, secret)) == 0 {
		t.Fatal("the secret is nowhere")
	}
	hasSecret.stop()
	submitNote(t, d0, "x", "call back")
	out := eraseAt(t, d0)
	if out.Values != 1 || out.Blocks < 2 || len(out.Tags) != 1 {
		t.Errorf("erased %+v", out)
	}
	submitNote(t, d0, "later", "1")
	for _, name := range w.names {
		if m := w.member(name); m != hasSecret && m != missed {
			wantErased(t, m, "later")
		}
	}
	hasSecret.start()
	missed.start()
	wantErased(t, hasSecret, "later")
	wantErased(t, missed, "later")
	submitNote(t, missed, "last", "1")
	submitNote(t, hasSecret, "very last", "1")
	for _, name := range w.names {
		wantErased(t, w.member(name), "very last")
	}
	late := w.join("late")
	wantErased(t, late, "very last")
	err := d0.node.DoAlone(t.Context(), d0.repo, func(r *repo.Repo) error {
		_, err := r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Reason: "again"})
		return err
	})
	if !errors.Is(err, repo.ErrNothing) {
		t.Errorf("erasing again: %v", err)
	}
}
