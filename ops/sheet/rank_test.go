package sheet

import (
	"bytes"
	"math/big"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/table/value"
)

func TestRanksOfNumbersSortAsTheirAmounts(t *testing.T) {
	rng := random.New(t)
	number := func() (rank []byte, amount *big.Rat) {
		coefficient, ten := big.NewInt(rng.Int64N(25)-12), big.NewInt(10)
		for range []int{0, 1, 2, 17, 18, 152}[rng.IntN(6)] {
			coefficient.Mul(coefficient, ten).Add(coefficient, big.NewInt(rng.Int64N(2)*9))
		}
		scale := []int{0, 1, 2, 23, 24, value.MaxScale}[rng.IntN(6)]
		enc, err := value.AppendDecimal(nil, coefficient, scale)
		must.Do(t, err)
		rank, _ = appendRankStart(nil, value.TypeDecimal, enc)
		return rank, new(big.Rat).SetFrac(coefficient, ten.Exp(ten, big.NewInt(int64(scale)), nil))
	}

	var ranks [300][]byte
	var amounts [300]*big.Rat
	for i := range ranks {
		ranks[i], amounts[i] = number()
		for j := range i {
			if bytes.Compare(ranks[i], ranks[j]) != amounts[i].Cmp(amounts[j]) {
				t.Fatalf("%v has the rank %x, and %v has %x", amounts[i], ranks[i], amounts[j], ranks[j])
			}
		}
	}
}
