package locks

import (
	"context"
	"testing"
)

func want(t *testing.T, got, want error) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestModesAndCounts(t *testing.T) {
	var m Manager
	ctx, shared, exclusive := t.Context(), Request{Name: "a", Mode: Shared}, Request{Name: "a", Mode: Exclusive}
	want(t, m.Acquire(ctx, 1, shared, false), nil)
	want(t, m.Acquire(ctx, 2, shared, false), nil)
	want(t, m.Acquire(ctx, 1, exclusive, false), ErrBusy)
	m.Release(2, shared)
	want(t, m.Acquire(ctx, 1, exclusive, false), nil)
	want(t, m.Acquire(ctx, 1, exclusive, false), nil)
	m.Release(1, exclusive)
	want(t, m.Acquire(ctx, 2, shared, false), ErrBusy)
	m.Release(1, exclusive)
	m.Release(1, shared)
	if m.IsHeld("a") {
		t.Error("a lock is left")
	}

	commit := Request{Name: "a", Mode: Commit}
	want(t, m.Acquire(ctx, 1, commit, false), nil)
	want(t, m.Acquire(ctx, 2, commit, false), nil)
	want(t, m.Acquire(ctx, 3, shared, false), ErrBusy)
}

func TestWaitersAreServedInOrder(t *testing.T) {
	var m Manager
	a := Request{Name: "a"}
	want(t, m.Acquire(t.Context(), 1, a, true), nil)

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	want(t, m.Acquire(ended, 4, a, true), context.Canceled)
	second, _ := m.enqueue(2, a, true)
	third, _ := m.enqueue(3, a, true)
	m.Release(1, a)
	<-second.granted
	want(t, m.Acquire(t.Context(), 1, a, false), ErrBusy)
	m.Release(2, a)
	<-third.granted
	m.Release(3, a)
	if m.IsHeld("a") {
		t.Error("the owner who has given up has got the lock")
	}
}

func TestAcquireReportsDeadlockAmongThreeOwners(t *testing.T) {
	var m Manager
	names := []Request{{Name: "a"}, {Name: "b"}, {Name: "c"}}
	for i, req := range names {
		want(t, m.Acquire(t.Context(), Owner(i), req, true), nil)
	}
	for i, req := range names[1:] {
		_, err := m.enqueue(Owner(i), req, true)
		want(t, err, nil)
	}
	want(t, m.Acquire(t.Context(), 2, names[0], true), ErrDeadlock)
}
