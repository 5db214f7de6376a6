package transfer

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

func TestCloneOfAServerIsExecutedAtOnce(t *testing.T) {
	w := newWorld(t)
	w.OnDisk = true
	repotest.Put(t, w.init("up", "ada"), "k", "n", 1)
	r, c := w.CloneOf("down", "bob", repo.CloneRequest{From: "test://up", CopyFromBytes: 1})
	if c.Unexecuted != nil {
		t.Errorf("it trusts the server: %+v", c.Unexecuted)
	}
	repotest.WantField(t, r, "k", "n", "1")
}

// A clone of aergo 0.7 asks for packs first, and goes on in the same conversation.
func TestDownloadIsAnsweredWithoutFrames(t *testing.T) {
	w := newWorld(t)
	repotest.Put(t, w.init("up", "ada"), "k", "n", 1)
	s := w.greetAs(oldestVersion)
	_, err := call[*noFrames](s, &download{FromBytes: 1})
	must.Do(t, err)
	_, err = call[*description](s, &describe{})
	must.Do(t, err)
}
