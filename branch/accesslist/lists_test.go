package accesslist

import (
	"errors"
	"fmt"
	"testing"

	"aergo/branch/dirtyrows"
	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/state"
)

// run runs n transactions on an empty state, and returns the accesses of each.
func run(t *testing.T, n int, execute func(i int, v *View) error) (touched []Accesses, err error) {
	t.Helper()
	nodes := state.NewOverlay(nil)
	root, err := state.WriteEmpty(nodes)
	must.Do(t, err)
	pool := dtt.NewPool(3)
	defer pool.Close()
	_, err = Run(t.Context(), pool, state.New(nodes, root), n, execute, func(_ int, t *Accesses) error {
		touched = append(touched, *t)
		return nil
	})
	return touched, err
}

func TestAddRefusesOversizedAccessLists(t *testing.T) {
	tests := []struct {
		rows, keyBytes int
		fits           bool
	}{
		{object.MaxAccessList, 8, true},
		{object.MaxAccessList + 1, 8, false},
		{1, object.MaxAccessKeyBytes, true},
		{1, object.MaxAccessKeyBytes + 1, false},
	}
	touched, err := run(t, len(tests), func(i int, v *View) error {
		for row := range 2 * tests[i].rows { // read each row twice
			if _, _, err := v.Row(fmt.Appendf(nil, "%0*d", tests[i].keyBytes, row/2)); err != nil {
				return err
			}
		}
		return nil
	})
	must.Do(t, err)

	var lists Lists
	for i, test := range tests {
		if list := lists.Add(i, &touched[i]); (list != nil) != test.fits {
			t.Errorf("%d rows with keys of %d bytes have the list %v", test.rows, test.keyBytes, list)
		}
	}
	_, err = object.DecodeAccess(lists.Record().Encode())
	must.Do(t, err)
}

// Each transaction increments a counter, and fails from the count 70 on. It also panics if it runs too early.
// Run must ignore the failures of such speculative runs, and return the first failure in block order.
func TestRunReturnsFirstFailureInBlockOrder(t *testing.T) {
	counter, failed := []byte("counter"), errors.New("failed")
	_, err := run(t, 100, func(i int, v *View) error {
		row, err := v.Claim(counter)
		switch {
		case err != nil:
			return err
		case len(row.Data) != i:
			panic("too early")
		case i >= 70:
			return fmt.Errorf("%d has %w", i, failed)
		}
		v.Write(counter, dirtyrows.Row{Data: make([]byte, i+1), Exists: true})
		return nil
	})
	if !errors.Is(err, failed) || err.Error() != "70 has failed" {
		t.Errorf("the error is %v", err)
	}
}
