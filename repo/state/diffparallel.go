package state

import (
	"bytes"
	"context"
	"errors"
	"runtime"

	"aergo/internal/inorder"
)

const (
	// parallelAfter is the number of differences after which a diff is large enough to run in parallel.
	parallelAfter = 256
	// partLeaves is the number of differing leaves in one parallel task.
	partLeaves = 64
)

// errSwitchToParallel ends the serial phase of a diff.
var errSwitchToParallel = errors.New("many differences")

// diffPart is one parallel task: a span of keys and the differences found in it.
type diffPart struct {
	within Span
	found  []difference
	err    error // to be returned after the differences are reported
}

type difference struct{ key, old, new []byte }

// runAdaptive is like run, but after parallelAfter differences it diffs the rest of the trees in parallel. It
// still calls fn in key order, and only on the calling goroutine.
func (d *differ) runAdaptive() error {
	if runtime.GOMAXPROCS(0) == 1 {
		return d.run()
	}
	fn, n := d.fn, 0
	var last []byte
	d.fn = func(key, old, new []byte) error {
		if err := fn(key, old, new); err != nil {
			return err
		}
		n++
		if n == parallelAfter {
			last = bytes.Clone(key)
			return errSwitchToParallel
		}
		return nil
	}
	if err := d.run(); !errors.Is(err, errSwitchToParallel) {
		return err
	}
	return d.runParts(successor(last), fn)
}

// successor returns the smallest key greater than key. It may overwrite the spare capacity of key.
func successor(key []byte) []byte { return append(key, 0) }

// runParts diffs the keys at or after from in parallel tasks, and reports their results in order.
func (d *differ) runParts(from []byte, fn func(key, old, new []byte) error) error {
	ctx, cancel := context.WithCancel(d.ctx)
	defer cancel()
	within := d.within
	within.From = from
	var failed error
	template := *d
	if d.isOnce {
		template.trees = [2]Tree{d.trees[0].WithoutFilling(), d.trees[1].WithoutFilling()}
	}
	parts := inorder.New(func(p *diffPart) {
		var keys []byte // all keys share one buffer, to save allocations
		p.err = template.forSpan(ctx, p.within, func(key, old, new []byte) error {
			from := len(keys)
			keys = append(keys, key...)
			p.found = append(p.found, difference{keys[from:len(keys):len(keys)], old, new})
			return nil
		}).run()
	}, func(p *diffPart) {
		for i := 0; i < len(p.found) && failed == nil; i++ {
			failed = fn(p.found[i].key, p.found[i].old, p.found[i].new)
		}
		if failed == nil {
			failed = p.err
		}
		if failed != nil {
			cancel()
		}
	})
	rest := d.forSpan(ctx, within, nil)
	for more := true; more && failed == nil; {
		var err error
		p := &diffPart{within: within}
		if p.within.To, more, err = rest.nextPartEnd(); err != nil {
			failed = err
			break
		}
		within.From = p.within.To
		parts.Give(p)
	}
	parts.Finish()
	return failed
}

// nextPartEnd skips partLeaves differing leaves without reading them, and returns the first key after them.
// If fewer remain, it returns the end of the span and false.
func (d *differ) nextPartEnd() (end []byte, more bool, err error) {
	a, b := &d.sides[0], &d.sides[1]
	for leaves := 0; !a.done() && !b.done() && a.head().n.level+b.head().n.level > 0; {
		x, y := a.head(), b.head()
		same := x.n.level == y.n.level && bytes.Equal(x.n.value(x.i), y.n.value(y.i))
		switch {
		case same:
			a.advance()
			b.advance()
			continue
		case x.n.level > 1 || y.n.level > 1:
			if err := d.openHigher(x.n.level, y.n.level); err != nil {
				return nil, false, err
			}
			continue
		}
		c := compareKeys(x.n, x.i, y.n, y.i)
		last := *x
		if c > 0 {
			last = *y
		}
		if c <= 0 {
			a.advance()
		}
		if c >= 0 {
			b.advance()
		}
		leaves++
		if leaves < partLeaves {
			continue
		}
		end = successor(last.n.appendKey(nil, last.i))
		if d.within.To != nil && bytes.Compare(end, d.within.To) >= 0 {
			break // the last leaf extends past the span
		}
		return end, true, nil
	}
	return d.within.To, false, nil
}
