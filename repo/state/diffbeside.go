package state

import (
	"bytes"
	"context"
	"errors"
	"runtime"

	"aergo/internal/inorder"
)

const (
	// besideDifferences is how many differences are found before it is worth it to look for others beside
	// what is done with them.
	besideDifferences = 256
	// partLeaves is how many leaves that differ are looked through as one piece of work.
	partLeaves = 64
)

// errMany ends the first part of a walk.
var errMany = errors.New("many differences")

// diffPart is a span of keys, and what differs there.
type diffPart struct {
	within Span
	found  []difference
	err    error // behind those
}

type difference struct{ key, old, new []byte }

// runBeside is run that, where there are many differences, looks for them in several parts of the trees at
// once. fn is called by the caller alone.
func (d *differ) runBeside() error {
	if runtime.GOMAXPROCS(0) == 1 {
		return d.run()
	}
	fn, n := d.fn, 0
	var last []byte
	d.fn = func(key, old, new []byte) error {
		if err := fn(key, old, new); err != nil {
			return err
		}
		if n++; n == besideDifferences {
			last = bytes.Clone(key)
			return errMany
		}
		return nil
	}
	if err := d.run(); !errors.Is(err, errMany) {
		return err
	}
	return d.runParts(after(last), fn)
}

// after returns the first key behind another one.
func after(key []byte) []byte { return append(key, 0) }

// runParts is run for the keys from a given one on.
func (d *differ) runParts(from []byte, fn func(key, old, new []byte) error) error {
	ctx, cancel := context.WithCancel(d.ctx)
	defer cancel()
	within := d.within
	within.From = from
	var failed error
	parts := inorder.New(func(p *diffPart) {
		p.err = d.over(ctx, p.within, func(key, old, new []byte) error {
			p.found = append(p.found, difference{bytes.Clone(key), old, new})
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
	rest := d.over(ctx, within, nil)
	for more := true; more && failed == nil; {
		var err error
		p := &diffPart{within: within}
		if p.within.To, more, err = rest.cut(); err != nil {
			failed = err
			break
		}
		within.From = p.within.To
		parts.Give(p)
	}
	parts.Finish()
	return failed
}

// cut passes leaves that differ, without opening them, until they are enough for a part, and returns the key
// behind them, or the end of the span and false.
func (d *differ) cut() (end []byte, more bool, err error) {
	a, b := &d.sides[0], &d.sides[1]
	for leaves := 0; !a.done() && !b.done() && a.head().n.level+b.head().n.level > 0; {
		x, y := a.head(), b.head()
		same := x.n.level == y.n.level && bytes.Equal(x.n.value(x.i), y.n.value(y.i))
		switch {
		case same:
			a.pass()
			b.pass()
			continue
		case x.n.level > 1 || y.n.level > 1:
			if err := d.open(x.n.level, y.n.level); err != nil {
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
			a.pass()
		}
		if c >= 0 {
			b.pass()
		}
		if leaves++; leaves < partLeaves {
			continue
		}
		end = after(last.n.appendKey(nil, last.i))
		if d.within.To != nil && bytes.Compare(end, d.within.To) >= 0 {
			break // the last leaf ends behind the span
		}
		return end, true, nil
	}
	return d.within.To, false, nil
}
