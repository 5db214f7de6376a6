package pgquery

import (
	"math"
	"testing"

	"aergo/sql/pgtype"
)

func TestRowSetNumbersIntegersOfAnySizeInOrderOfArrival(t *testing.T) {
	// 9 arrives while it is too large for the slice, which 11 then extends beyond it.
	values := []value{int64(9), nil, int64(-1), int64(11), int64(0), int64(math.MaxInt64), int64(math.MinInt64), int64(10)}
	s := newRowSet([]pgtype.Type{pgtype.Int8}, newCompiler(t.Context(), Options{}).newAccount())
	for _, wantsNew := range []bool{true, false} {
		for want, v := range values {
			if n, isNew := s.add([]value{v}); n != want || isNew != wantsNew {
				t.Errorf("add(%v) = %d, %v, want %d, %v", v, n, isNew, want, wantsNew)
			}
		}
	}
	if n, ok := s.find([]value{int64(8)}); ok {
		t.Errorf("8 is found as row %d", n)
	}
}
