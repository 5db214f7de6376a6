package gossip

import (
	"fmt"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/net/peer"
)

var epoch = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func TestQueueKeepsTheNewest(t *testing.T) {
	limits := Limits{QueueMessages: 100, QueueBytes: 1000}.withDefaults()
	rng := random.New(t)
	q := newQueue(limits)
	for i := range 10_000 {
		data := make([]byte, rng.IntN(400))
		q.push(frame{number: uint64(i), data: data}, epoch)
		if len(q.messages) > 100 || q.bytes > 1000 {
			t.Fatalf("%d messages of %d bytes", len(q.messages), q.bytes)
		}
		if last := q.messages[len(q.messages)-1]; last.number != uint64(i) {
			t.Fatalf("the newest is %d, not %d", last.number, i)
		}
	}
	q.push(frame{number: 10_000, data: make([]byte, 2000)}, epoch)
	if f, ok := q.pop(epoch); !ok || f.number != 10_000 {
		t.Errorf("a large message: %d, %t", f.number, ok)
	}
	if _, ok := q.pop(epoch); ok || q.bytes != 0 {
		t.Errorf("%d bytes are left", q.bytes)
	}
}

func TestQueuePopsUrgentFramesFirstAndDropsExpiredOnes(t *testing.T) {
	q := newQueue(Limits{}.withDefaults())
	q.push(frame{number: 1}, epoch)
	q.push(frame{number: 2}, epoch.Add(5*time.Second))
	q.pushUrgent(frame{number: 3})
	now := epoch.Add(11 * time.Second)
	for _, want := range []uint64{3, 2} {
		if f, ok := q.pop(now); !ok || f.number != want {
			t.Errorf("%d, %t, want %d", f.number, ok, want)
		}
	}
	if f, ok := q.pop(now); ok {
		t.Errorf("%d is left", f.number)
	}
	for range maxPendingRequests {
		if !q.pushUrgent(frame{}) {
			t.Fatal("full too early")
		}
	}
	if q.pushUrgent(frame{}) {
		t.Error("never full")
	}
}

func TestAccountSlowsFloods(t *testing.T) {
	limits := Limits{MessagesPerSecond: 10, BytesPerSecond: 1000}.withDefaults()
	for name, c := range map[string]struct{ messages, bytes int }{"messages": {1, 0}, "bytes": {0, 100}} {
		a := newRateLimiter(limits, epoch)
		now := epoch
		for range 1000 {
			wait, heard := a.admit(now, c.messages, c.bytes)
			if !heard {
				t.Fatalf("%s: a fast member is muted", name)
			}
			now = now.Add(wait)
		}
		// 1,000 messages at ten a second take 100 s, less 4 s for the initial burst of 40.
		if took := now.Sub(epoch).Round(time.Second); took != 96*time.Second {
			t.Errorf("%s: it took %s", name, took)
		}
	}
}

func TestMessageAboveTheBurstIsPaidInFull(t *testing.T) {
	a := newRateLimiter(Limits{BytesPerSecond: 1000}.withDefaults(), epoch)
	if wait, _ := a.admit(epoch, 1, 10_000); wait != 6*time.Second {
		t.Errorf("the pause is %s, want 6s", wait)
	}
}

func TestFaultsMuteForLonger(t *testing.T) {
	a := newRateLimiter(Limits{}.withDefaults(), epoch)
	for i, want := range []float64{0, 0, 0, 1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 600, 600} {
		if got := a.recordFault(epoch).Seconds(); got != want {
			t.Errorf("fault %d: muted for %g s, want %g", i+1, got, want)
		}
	}
	if a.faults != 15 || !a.mutedUntil.Equal(epoch.Add(10*time.Minute)) {
		t.Errorf("%g faults, muted until %s", a.faults, a.mutedUntil)
	}
	for after, want := range map[time.Duration]bool{0: false, 9 * time.Minute: false, 10 * time.Minute: true} {
		b := newRateLimiter(Limits{}.withDefaults(), epoch)
		for range 15 {
			b.recordFault(epoch)
		}
		if _, heard := b.admit(epoch.Add(after), 1, 1); heard != want {
			t.Errorf("after %s heard: %t", after, heard)
		}
	}
	if wait := a.recordFault(epoch.Add(24 * time.Hour)); wait != 0 {
		t.Errorf("a day later one fault mutes for %s", wait)
	}
}

// A member that sends bad messages is muted for a while. Other members are not affected.
func TestBadMessagesMute(t *testing.T) {
	nodes := start(t, 3, Limits{})
	awaitConnected(t, nodes)
	nodes[0].judge = func(text string) Verdict {
		if text == "honest" {
			return Useful
		}
		return Bad
	}
	nodes[1].judge = func(string) Verdict { return Stale }
	bad := nodes[2]
	for i := range 12 {
		text := fmt.Sprintf("bad %d", i)
		if i%2 == 0 {
			must.Do(t, bad.net.Spread([]byte(text)))
		} else {
			must.Do(t, bad.net.Send(nodes[0].host.ID(), []byte(text)))
		}
	}
	faultsOf := func(id peer.ID) (faults float64, wasMuted bool) {
		a := nodes[0].net.member(id).limiter
		a.mu.Lock()
		defer a.mu.Unlock()
		return a.faults, !a.mutedUntil.IsZero() // the one-second mute may have expired already
	}
	must.Become(t, "muted", func() bool {
		faults, wasMuted := faultsOf(bad.host.ID())
		return wasMuted && faults > toleratedFaults
	})
	if faults, _ := faultsOf(nodes[1].host.ID()); faults != 0 {
		t.Errorf("an honest member has %g faults", faults)
	}
	must.Do(t, nodes[1].net.Spread([]byte("honest")))
	nodes[0].awaitText("honest")
}
