package replica

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo/lock"
	"aergo/repo/object"
)

// The seed decides the history of a world. Simulated time alone does not ensure that: goroutines that wake at
// the same moment still run in any order. So no two of them share a generator, and each that is woken by
// another waits for a moment of its own.

// draw returns a generator for an event. It depends only on the seed, the event, the time, and how often that
// event has happened at that time.
func (w *world) draw(event string) *rand.ChaCha8 {
	id := object.Sum(fmt.Appendln(nil, w.seed, time.Now().UnixNano(), event))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.draws[id]++
	return rand.NewChaCha8(object.Sum(fmt.Append(id[:], w.draws[id])))
}

// seededReader is the randomness of a member's repository.
type seededReader struct {
	w    *world
	name string
}

func (r seededReader) Read(p []byte) (int, error) { return r.w.draw(r.name + " reads").Read(p) }

// delay returns a time for an event, above 0 and up to limit.
func (w *world) delay(event string, limit time.Duration) time.Duration {
	return 1 + time.Duration(w.draw(event).Uint64()%uint64(limit))
}

// pause lets a moment of simulated time pass, by which all other goroutines have blocked. Tests in real time
// leave the order to the scheduler.
func (w *world) pause(event string) {
	if isSimulated := time.Now().Year() < 2020; isSimulated { // synctest begins in 2000
		<-time.After(w.delay(event, slot/1000))
	}
}

// spawn runs fn in a new goroutine, and lets it begin before the caller continues.
func (w *world) spawn(fn func()) {
	go fn()
	w.pause("a caller has begun")
}

// pausingLock pauses before each submission, so that the member has noticed the one before.
type pausingLock struct {
	lock.Lock
	of *member
}

func (l pausingLock) Acquire(ctx context.Context, wait func(holder string)) (func(), error) {
	l.of.w.pause(l.of.name + " locks")
	return l.Lock.Acquire(ctx, wait)
}

// post records a message, and returns the time that it takes: at most a tenth of a slot.
func (w *world) post(from, to *member, message []byte) time.Duration {
	event := fmt.Sprintf("%s sends %s to %s", from.name, object.Sum(message).Short(), to.name)
	w.mu.Lock()
	w.sent = append(w.sent, fmt.Sprint(time.Now().UnixNano(), " ", event))
	w.mu.Unlock()
	return w.delay(event, slot/10)
}

// history returns the messages that have been sent so far, by time.
func (w *world) history() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Sorted(slices.Values(w.sent))
}

func TestOneSeedGivesOneHistory(t *testing.T) {
	for _, engine := range []string{directory.DPoS, directory.Instant, directory.Raft} {
		t.Run(engine, func(t *testing.T) {
			t.Parallel()
			first, second := playCrash(t, engine), playCrash(t, engine)
			for i := range min(len(first), len(second)) {
				if first[i] != second[i] {
					t.Fatalf("message %d of one run is %q, and of the other %q", i, first[i], second[i])
				}
			}
			if len(first) == 0 || len(first) != len(second) {
				t.Errorf("the runs have %d and %d messages", len(first), len(second))
			}
		})
	}
}

// playCrash returns the history of a network in which a node crashes and catches up.
func playCrash(t *testing.T, engine string) (history []string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldWithEngine(t, engine, 4)
		w.startAll()
		first, crashed := w.member("d0"), w.member("d2")
		first.submitFinal("d0", repotest.PutLine("before", 1))
		crashed.kill(random.New(t))
		first.submitFinal("d0", repotest.PutLine("meanwhile", 1))
		crashed.start()
		w.awaitSameHead()
		history = w.history()
	})
	return history
}
