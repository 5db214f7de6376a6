package statemachine_test

import (
	"fmt"
	"testing"

	"aergo/repo/durable"
)

// BenchmarkFinalizeBlock measures a delegate's round with one new row on one branch: making the block and
// moving the refs to it. The cost should not depend on the number of branches.
func BenchmarkFinalizeBlock(b *testing.B) {
	for _, branches := range []int{1, 100, 10_000} {
		b.Run(fmt.Sprintf("branches=%d", branches), func(b *testing.B) { benchFinalizeBlock(b, branches) })
	}
}

func benchFinalizeBlock(b *testing.B, branches int) {
	f := newFollower(b, durable.Disk(b.TempDir()), branches)
	for i := 0; b.Loop(); i++ {
		f.makeBlock(i + 2)
		f.finalize()
	}
}
