package arena

import (
	"sync"
	"time"
)

// A Text is room for a large file in one slice, for code that passes over all of it several times. It is in a
// temporary file, if one can be created, and only the pages that were used last are in memory.
type Text struct {
	// Bytes must not be used after Close, and neither must its subslices: the collector does not see them.
	Bytes []byte

	spill     *spill
	stop      chan struct{}
	releasing sync.WaitGroup
}

// releasePeriod is the time between two releases of a Text's pages. Its readers are hashes and searches that
// take a plain slice, and so cannot say how far they have come.
const releasePeriod = 20 * time.Millisecond

// NewText returns a Text of n zero bytes.
func NewText(n int) *Text {
	t := &Text{spill: newSpill(), stop: make(chan struct{})}
	t.Bytes = t.spill.file.grow(n)
	if t.Bytes == nil {
		t.Bytes = make([]byte, n)
		return t
	}
	t.releasing.Go(func() {
		ticker := time.NewTicker(releasePeriod)
		defer ticker.Stop()
		for {
			select {
			case <-t.stop:
				return
			case <-ticker.C:
				t.spill.releasePages()
			}
		}
	})
	return t
}

// Close frees the text.
func (t *Text) Close() {
	close(t.stop)
	t.releasing.Wait()
	t.spill.file.close()
	t.Bytes = nil
}
