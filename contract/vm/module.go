package vm

import (
	"bytes"
	"context"
	"errors"

	"aergo/contract/lang"
	"aergo/contract/wasm"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

var _ wasm.Ledger = (*callState)(nil)

// Session implements wasm.Ledger.
func (w *callState) Session() *wasm.Session { return &w.session }

// Offers implements wasm.Ledger.
func (w *callState) Offers(name string) (*lang.Interface, error) {
	c, err := w.rt.Find(w.view, name)
	if c == nil {
		return nil, err
	}
	return c.Interface, nil
}

// EachContract implements wasm.Ledger.
func (w *callState) EachContract(fn func(name string, callable *lang.Interface) error) error {
	var names []string
	err := w.view.Rows(w.rt.contractRows, func(k, _ []byte) (bool, error) {
		if comps, err := key.Decode(k[len(w.rt.contractRows):]); err == nil && len(comps) == 1 && comps[0].Type() == key.TypeText {
			names = append(names, comps[0].String())
		}
		return true, nil
	})
	if err != nil {
		return err
	}

	for _, name := range names {
		callable, err := w.callableInterface(name)
		if err != nil {
			return err
		}
		if err := fn(name, callable); err != nil {
			return err
		}
	}
	return nil
}

// callableInterface returns the interface of the named contract, or nil if the contract at the top of the
// call stack may not call it.
func (w *callState) callableInterface(name string) (*lang.Interface, error) {
	c, err := w.rt.Find(w.view, name)
	if c == nil {
		return nil, err
	}
	_, err = w.checkClosedCaller(c)
	if errors.As(err, new(*lang.Refusal)) {
		return nil, nil
	}
	return c.Interface, err
}

// Emitted implements wasm.Ledger.
func (w *callState) Emitted(since lang.Mark) []execution.Event {
	return w.events[w.marks[since].events:]
}

// First implements wasm.Ledger.
func (w *callState) First(of *lang.Table, from, to string, last bool) (_ lang.Row, passed int, err error) {
	t := w.tables[of]
	s := keyRange{
		from: key.Append(key.TablePrefix(t.Name), key.Text(from)), to: key.Append(key.TablePrefix(t.Name), key.Text(to)), isDescending: last,
	}
	if from >= to {
		return nil, 0, nil
	}

	var k, data []byte
	err = s.eachBelow(w.view, s.commonPrefix(), func(stored, row []byte) (bool, error) {
		own, isChanged := w.changes.sorted().Get(string(stored))
		if isChanged && !own.exists {
			passed++
			return true, nil
		}
		k, data = bytes.Clone(stored), row
		return false, nil
	})
	if err != nil {
		return nil, 0, err
	}

	// A row that the call has changed is the result, unless k, the key of the stored row found above, comes
	// first in the direction of the search.
	walk, start := w.changes.sorted().Ascend, s.from
	if last {
		walk, start = w.changes.sorted().Descend, s.to
	}
	walk(string(start), func(_ string, own *stagedRow) bool {
		switch {
		case !s.has(own.key):
			return last && bytes.Equal(own.key, s.to)
		case k != nil && s.isBefore(k, own.key):
		case !own.exists:
			if !own.existed { // deleted stored rows are counted above
				passed++
			}
			return true
		default:
			k, data = own.key, own.now
		}
		return false
	})
	if k == nil {
		return nil, passed, nil
	}
	_, _, tuple, err := key.Split(k)
	return w.row(t, tuple, data), passed, err
}

// keyRange is the range [from, to) of state keys, with a direction of iteration.
type keyRange struct {
	from, to     []byte
	isDescending bool
	// narrow, if not nil, returns the only stored keys that the search needs, so that other rows can be
	// skipped. It is passed on as execution.Seek.Narrow.
	narrow func(context.Context, state.Tree) ([][]byte, bool)
	filter *execution.Filter // is passed on as execution.Seek.Filter; may be nil
}

func (s keyRange) has(k []byte) bool {
	return bytes.Compare(k, s.from) >= 0 && bytes.Compare(k, s.to) < 0
}

func (s keyRange) isBefore(a, b []byte) bool {
	if s.isDescending {
		a, b = b, a
	}
	return bytes.Compare(a, b) < 0
}

// remainder returns the part of the range that a scan has yet to visit when it reaches k, including k.
func (s keyRange) remainder(k []byte) keyRange {
	if s.isDescending {
		s.to = append(bytes.Clone(k), 0)
	} else {
		s.from = bytes.Clone(k)
	}
	return s
}

// commonPrefix returns the common prefix of both ends of the range. A call that declares only this prefix
// need not wait for calls that change rows outside it.
func (s keyRange) commonPrefix() []byte {
	common := 0
	for s.from[common] == s.to[common] && common+1 < len(s.from) {
		common++
	}
	return s.from[:common]
}

// eachBelow calls fn for each row of view in the key range s, until fn returns false. The scan counts as a
// read of all keys that begin with prefix.
func (s keyRange) eachBelow(view execution.View, prefix []byte, fn func(k, row []byte) (bool, error)) error {
	seek := &execution.Seek{Key: s.from, Narrow: s.narrow, Filter: s.filter}
	if s.isDescending {
		seek.Key, seek.Back = s.to, true
	}

	hasSought := !s.isDescending && s.narrow == nil && bytes.Equal(s.from, prefix)
	return view.Rows(prefix, func(k, row []byte) (bool, error) {
		if !hasSought {
			hasSought = true
			return false, seek
		}
		if !s.has(k) {
			return false, nil
		}
		return fn(k, row)
	})
}
