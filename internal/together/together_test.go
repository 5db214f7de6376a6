package together

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestContextEndsWithItsLastCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, cancelA := context.WithCancel(t.Context())
		b, cancelB := context.WithCancel(t.Context())
		ctx, cancel := Context([]context.Context{a, b})
		defer cancel()

		cancelA()
		synctest.Wait()
		if ctx.Err() != nil {
			t.Error("it has ended with the first caller")
		}
		cancelB()
		<-ctx.Done()
	})
}

func TestConnectionIsSharedForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Connections[string, int]
		opened, closed := 0, 0
		borrow := func(key string, want int) func() {
			t.Helper()
			got, done, err := s.Borrow(t.Context(), key, func() (int, func(), error) {
				opened++
				return opened, func() { closed++ }, nil
			})
			if got != want || err != nil {
				t.Fatalf("got connection %d, %v; want %d", got, err, want)
			}
			return done
		}

		first, second := borrow("a", 1), borrow("a", 1)
		borrow("b", 2)()
		first()
		if closed != 1 {
			t.Errorf("%d are closed while one is in use", closed)
		}
		<-time.After(2 * joinTime)
		later := borrow("a", 3)
		second()
		borrow("a", 3)()
		later()
		if closed != 3 || len(s.open) > 0 {
			t.Errorf("%d are closed, and %d are left", closed, len(s.open))
		}
	})
}

func TestFailedDialIsSharedUnlessItsCallerGaveUp(t *testing.T) {
	errDown := errors.New("down")
	for _, givesUp := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var s Connections[string, int]
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			fail := make(chan struct{})
			go func() { _, _, _ = s.Borrow(ctx, "a", func() (int, func(), error) { <-fail; return 0, nil, errDown }) }()
			synctest.Wait()
			go func() {
				synctest.Wait()
				if givesUp {
					cancel()
				}
				close(fail)
			}()

			_, _, err := s.Borrow(t.Context(), "a", func() (int, func(), error) { return 1, func() {}, nil })
			if (err == nil) != givesUp {
				t.Errorf("givesUp is %t, and the second caller gets %v", givesUp, err)
			}
		})
	}
}
