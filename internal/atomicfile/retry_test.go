package atomicfile

import (
	"errors"
	"io/fs"
	"testing"
	"time"

	"aergo/internal/problem"
)

func TestRetryWaitsOnlyForAHeldFile(t *testing.T) {
	for _, c := range []struct {
		failure     error
		lasts, most time.Duration
		want        error
	}{
		{fs.ErrPermission, time.Second, 2 * time.Second, nil},
		{fs.ErrPermission, time.Hour, patience + time.Second, problem.ErrInUse},
		{problem.ErrInUse, time.Hour, 0, problem.ErrInUse},
		{fs.ErrNotExist, time.Hour, 0, fs.ErrNotExist},
	} {
		var now time.Duration
		use := func() error {
			if now < c.lasts {
				return c.failure
			}
			return nil
		}
		err := retry("stock.csv", use, func(err error) bool { return err != fs.ErrNotExist }, func(d time.Duration) { now += d })
		if !errors.Is(err, c.want) || now > c.most {
			t.Errorf("%v for %v: got %v after %v", c.failure, c.lasts, err, now)
		}
	}
}
