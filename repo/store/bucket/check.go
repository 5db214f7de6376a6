package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"aergo/internal/problem"
)

// ErrUnreliable is wrapped when a server does not enforce the conditions of writes.
var ErrUnreliable = problem.New("bucket.promise", "the object store does not support conditional writes reliably")

// checkWriters is the number of concurrent writers in a check.
const checkWriters = 8

// CheckResult counts the work of Check.
type CheckResult struct {
	Writers int // concurrent writers
	Rounds  int // races in which at most one writer may win
	Added   int // total increments of the shared counter
}

// Check tests whether a server enforces conditional writes, on which the package relies. In each round many
// writers replace the same version of a scratch object, and only one may win; then they increment a number
// concurrently. The error wraps ErrUnreliable if two writers win or an increment is lost.
func Check(ctx context.Context, objects Objects, rounds int) (out CheckResult, err error) {
	name := "check-" + randomName()
	tag, err := objects.Create(ctx, name, numbered(0, "first"))
	if err != nil {
		return out, err
	}
	defer func() {
		_ = objects.Delete(context.WithoutCancel(ctx), name) // without the right to delete, one small object stays
	}()
	if _, err := objects.Create(ctx, name, numbered(0, "second")); !errors.Is(err, ErrRaced) {
		return out, conditionError(err, "a create-only write overwrote an existing object")
	}
	out.Writers = checkWriters
	for out.Rounds < rounds {
		if tag, err = race(ctx, objects, name, tag); err != nil {
			return out, err
		}
		out.Rounds++
	}
	writers := checkWriters
	if store, ok := objects.(interface{ IsThrottled() bool }); ok && store.IsThrottled() {
		writers = 2 // each increment may take a second
	}
	out.Added, err = incrementConcurrently(ctx, objects, name, writers, rounds)
	return out, err
}

// conditionError returns the error for a write that the server should have rejected because its condition was
// false. That is ErrUnreliable if the write succeeded, and otherwise the write's unexpected error.
func conditionError(err error, what string) error {
	if err != nil {
		return err
	}
	return fmt.Errorf("%w: %s", ErrUnreliable, what)
}

func numbered(n int, by string) []byte { return []byte(strconv.Itoa(n) + " " + by) }

// forEachWriter runs fn in n goroutines at once, and passes each its number.
func forEachWriter(n int, fn func(writer int) error) error {
	errs := make([]error, n)
	var writing sync.WaitGroup
	for i := range errs {
		writing.Go(func() { errs[i] = fn(i) })
	}
	writing.Wait()
	return errors.Join(errs...)
}

// race makes all writers try to replace the version of an object that has the given entity tag. It checks
// that only one writer succeeds, and returns the tag of the new version.
func race(ctx context.Context, objects Objects, name, tag string) (string, error) {
	round := randomName()
	var won atomic.Int32
	err := forEachWriter(checkWriters, func(writer int) error {
		_, err := objects.Replace(ctx, name, tag, numbered(writer, round))
		if err == nil {
			won.Add(1)
		}
		if errors.Is(err, ErrBusy) && won.Load() > 0 {
			return nil // the server has turned this writer away for the winner
		}
		return ignore(err, ErrRaced)
	})
	if err != nil {
		return "", err
	}
	if won.Load() > 1 {
		return "", fmt.Errorf("%w: %d of %d writers replaced the same version", ErrUnreliable, won.Load(), checkWriters)
	}
	data, now, err := loadConsistent(ctx, objects, name, "")
	if err == nil && !bytes.Contains(data, []byte(round)) {
		err = fmt.Errorf("%w: a read did not return the data just written", ErrUnreliable)
	}
	if err != nil {
		return "", err
	}
	if _, err := objects.Replace(ctx, name, tag, numbered(0, "late")); !errors.Is(err, ErrRaced) {
		return "", conditionError(err, "a write replaced a version that was already outdated")
	}
	return now, nil
}

// loadConsistent is like Objects.Load, but reads again until the ETag matches the content. During a
// concurrent write, a server may send the ETag of one version with the bytes of another version. But some
// ETags only look like MD5 sums, so one that does not match is accepted after two identical responses.
func loadConsistent(ctx context.Context, objects Objects, name, known string) (data []byte, tag string, err error) {
	for range maxRootReads {
		before, beforeTag := data, tag
		data, tag, err = objects.Load(ctx, name, known)
		if err != nil || tagMatches(tag, data) || tag == beforeTag && bytes.Equal(data, before) {
			return data, tag, err
		}
		known = ""
	}
	return nil, "", fmt.Errorf("%s: %w: the checksum that the server reports (ETag) never matches its content", name, ErrDamaged)
}

// incrementConcurrently makes each writer increment a shared counter the given number of times, and returns
// the counter's final value.
func incrementConcurrently(ctx context.Context, objects Objects, name string, writers, times int) (int, error) {
	_, tag, err := loadConsistent(ctx, objects, name, "")
	if err == nil {
		_, err = objects.Replace(ctx, name, tag, numbered(0, "count"))
	}
	if err != nil {
		return 0, err
	}
	err = forEachWriter(writers, func(writer int) error {
		for added, busyAt := 0, ""; added < times; {
			data, tag, err := loadConsistent(ctx, objects, name, "")
			if err != nil {
				return err
			}
			n, err := parseNumbered(data)
			if err != nil {
				return err
			}
			_, err = objects.Replace(ctx, name, tag, numbered(n+1, fmt.Sprint(writer, added)))
			switch {
			case err == nil:
				added++
			case errors.Is(err, ErrBusy) && tag != busyAt: // try again as long as others get through
				busyAt = tag
			case !errors.Is(err, ErrRaced):
				return err
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	data, _, err := loadConsistent(ctx, objects, name, "")
	if err != nil {
		return 0, err
	}
	n, err := parseNumbered(data)
	if want := writers * times; err == nil && n < want { // n may exceed want if a response was lost
		err = fmt.Errorf("%w: %d of %d changes were lost", ErrUnreliable, want-n, want)
	}
	return n, err
}

func parseNumbered(data []byte) (int, error) {
	text, _, _ := strings.Cut(string(data), " ")
	n, err := strconv.Atoi(text)
	if err != nil {
		return 0, fmt.Errorf("%w: it contains %q", ErrDamaged, text)
	}
	return n, nil
}
