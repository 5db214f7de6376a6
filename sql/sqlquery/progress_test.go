package sqlquery

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"aergo/internal/test/must"
)

func TestRetriedQuerySkipsDeliveredRows(t *testing.T) {
	all := make([]int, maxHeldRows+10)
	for i := range all {
		all[i] = i / 2 // include duplicate rows
	}
	backwards := slices.Clone(all)
	slices.Reverse(backwards)

	for name, c := range map[string]struct {
		joins         bool
		first, second []int
		fails         bool
	}{
		"one table":                  {false, all[:5], all, false},
		"one table in another order": {false, all[:5], backwards, true},
		"a join that has few rows":   {true, all[:5], backwards[:7], false},
		"a join in another order":    {true, all[:maxHeldRows+3], backwards, false},
		"a join with other rows":     {true, all[:maxHeldRows+3], all[2:], true},
	} {
		var got []int
		p := &progress{sentColumns: true, fn: func(row Row) error {
			got = append(got, int(binary.BigEndian.Uint32(row.Values[0])))
			return nil
		}}
		attempt := func(rows []int) (err error) {
			p.begin(c.joins)
			for i := 0; i < len(rows) && err == nil; i++ {
				err = p.add(binary.BigEndian.AppendUint32(nil, uint32(rows[i])), []int{4})
			}
			return err
		}

		must.Do(t, attempt(c.first))
		err := errors.Join(attempt(c.second), p.end())
		slices.Sort(got)
		if c.fails != (err != nil) || err == nil && !slices.Equal(got, slices.Sorted(slices.Values(c.second))) {
			t.Errorf("%s: %d rows, %v", name, len(got), err)
		}
	}
}
