//go:build long

package transfer

import (
	"errors"
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// A clone that is started again, as by a new process, reuses the objects that the failed attempt left in the
// spool.
func TestLongCloneResumesFromSpool(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	fill(t, up, 0, 60000)
	w.clone("test://up", "bob")
	whole := w.received()
	w.clients = nil
	w.cutAfter(always(int(whole)/3), always(plenty))
	tries := 0
	for {
		tries++
		r, _, err := w.tryClone("test://up", "bob")
		if err == nil {
			repotest.Sound(t, r)
			break
		}
		if !errors.Is(err, ErrCut) || tries > 10 {
			t.Fatalf("try %d: %v", tries, err)
		}
	}
	if got := w.received(); tries < 3 || got > whole+uint64(tries)*partBytes/2 {
		t.Errorf("received %d bytes in %d tries, %d in one go", got, tries, whole)
	}
	if infos, err := w.client.Spool.ReadDir(""); err == nil && len(infos) > 0 {
		t.Errorf("%d files are left in the spool", len(infos))
	}
}

// An interrupted push resumes from the objects that the server has kept in its spool.
func TestLongPushResumesFromSpool(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.clone("test://up", "bob")
	fill(t, bobs, 0, 20000)
	w.cutAfter(always(plenty), always(100<<10))
	sent := uint64(0)
	tries := 0
	for {
		tries++
		w.clients = nil
		p, err := bobs.Push(t.Context(), repo.PushRequest{})
		for _, c := range w.clients {
			sent += c.Traffic().Sent
		}
		w.serving.Wait()
		if err == nil {
			if p.Applied < 20000 || !p.LocalMoved {
				t.Errorf("pushed %+v", p)
			}
			break
		}
		if !errors.Is(err, ErrCut) || tries > 50 {
			t.Fatalf("try %d: %v", tries, err)
		}
	}
	w.wrapStream = func(s Stream) Stream { return s }
	w.clients = nil
	w.clone("test://up", "bob")
	if whole := w.received(); tries < 2 || sent > whole+uint64(tries)*partBytes/2 {
		t.Errorf("sent %d bytes in %d tries; all of it is %d", sent, tries, whole)
	}
	repotest.WantField(t, up, "row-0000001", "n", "7919")
	repotest.Sound(t, up)
}

// A clone makes far fewer requests than there are blocks, let alone objects.
func TestLongCloneAsksSeldom(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	const blocks = 400
	for i := range blocks {
		repotest.Put(t, up, fmt.Sprintf("k-%d", i), "n", i)
	}
	asked := 0
	w.wrapStream = func(s Stream) Stream { return writeCounter{s, &asked} }
	_, c, err := w.tryClone("test://up", "bob")
	must.Do(t, err)
	t.Logf("asked %d times for %d blocks of %d objects", asked, c.Height, c.Transfer.Objects)
	if asked > blocks/4 || c.Transfer.Objects < 4*blocks {
		t.Errorf("asked %d times for %d objects", asked, c.Transfer.Objects)
	}
}
