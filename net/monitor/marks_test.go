package monitor

import (
	"fmt"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// markWorld is a repository with the writers ada, ben and cyd and the reader dee, and a tally of its marks.
type markWorld struct {
	*repotest.World
	t     *testing.T
	r     *repo.Repo
	tally markTally
	now   time.Time
}

func newMarkWorld(t *testing.T) *markWorld {
	w := &markWorld{World: repotest.NewWorld(t), t: t, now: time.Now()}
	w.r = w.Init("node", "ada")
	w.Change(w.r, repotest.Added("ben"), repotest.Added("cyd"), repotest.Added("dee"), repotest.Granted("ben", "*", directory.Write),
		repotest.Granted("cyd", "*", directory.Write), repotest.Granted("dee", "*", directory.Read))
	repotest.Put(t, w.r, "a", "n", 1)
	return w
}

func withForeignMark(b *object.Batch) { b.Mark.Block = object.Hash{1} }

// send submits a batch that author has signed, on behalf of sender. change alters the batch first.
func (w *markWorld) send(sender, author string, change func(*object.Batch)) {
	s := repotest.Resign(w.t, author, repotest.Draft(w.t, w.r, "master", repotest.PutLine("b", 1)), change)
	w.tally.observe(w.t.Context(), w.r, repotest.Key(sender).Public(), s, w.now)
}

func (w *markWorld) want(when, want string) {
	w.t.Helper()
	if got := fmt.Sprint(w.tally.count(w.t.Context(), w.r, w.now)); got != want {
		w.t.Errorf("%s: the tally is %s, want %s", when, got, want)
	}
}

func TestOnlyWritersOwnMarksCount(t *testing.T) {
	w := newMarkWorld(t)
	w.send("eve", "eve", withForeignMark)
	w.send("dee", "dee", withForeignMark)
	w.want("after a stranger and a reader", "[] 0")

	w.send("dee", "ben", withForeignMark)
	w.want("after a reader has replayed a writer's batch", "[] 0")

	w.send("ben", "ben", func(b *object.Batch) { withForeignMark(b); b.Lineage = object.Hash{2} })
	w.want("after a batch for another repository", "[] 0")

	w.send("ben", "ben", withForeignMark)
	w.send("ben", "ben", func(b *object.Batch) { b.Mark = object.Mark{Block: object.Hash{3}, Height: 99} })
	w.want("after two marks of one writer", "[ben] 3")

	w.Change(w.r, repotest.Granted(directory.Anyone, "*", directory.Write))
	w.send("eve", "eve", withForeignMark)
	w.want("after a stranger who may write", "[ben] 4")
}

func TestForeignMarksStopCounting(t *testing.T) {
	w := newMarkWorld(t)
	clone := w.Clone("node", "clone", "ada")
	unpushed := repotest.Put(t, clone, "c", "n", 1)

	w.send("ada", "ada", func(b *object.Batch) { b.Mark = object.Mark{Block: unpushed, Height: b.Mark.Height + 1} })
	w.send("ben", "ben", withForeignMark)
	w.send("cyd", "cyd", withForeignMark)
	w.want("at first", "[ada ben cyd] 3")

	if _, err := clone.Push(t.Context(), repo.PushRequest{}); err != nil {
		t.Fatal(err)
	}
	w.want("after the commit has arrived", "[ben cyd] 3")

	w.send("ben", "ben", func(*object.Batch) {})
	w.want("after a known mark", "[cyd] 3")

	w.now = w.now.Add(foreignMarkTime)
	w.want("after a minute", "[] 3")
}

func TestMarkWithoutHistoryDoesNotCount(t *testing.T) {
	w := newMarkWorld(t)
	s := repotest.Resign(t, "ben", repotest.Draft(t, w.r, "master", repotest.PutLine("b", 1)), withForeignMark)
	s.Branch = "unknown"
	w.tally.observe(t.Context(), w.r, repotest.Key("ben").Public(), s, w.now)
	w.want("on a branch that the node lacks", "[] 0")
}
