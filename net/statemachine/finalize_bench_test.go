package statemachine_test

import (
	"fmt"
	"testing"

	"aergo/repo/durable"
)

// BenchmarkFinalizeBlock is a delegate's round with one new row on one branch: it makes a block in its turn
// and moves its refs there. It costs as much where there are many branches as where there are few.
func BenchmarkFinalizeBlock(b *testing.B) {
	for _, branches := range []int{1, 100, 10_000} {
		b.Run(fmt.Sprintf("branches=%d", branches), func(b *testing.B) { benchFinalizeBlock(b, branches) })
	}
}

func benchFinalizeBlock(b *testing.B, branches int) {
	f := newFollower(b, durable.Disk(b.TempDir()), branches)
	for i := 0; b.Loop(); i++ {
		f.make(i + 2)
		f.follow()
	}
}
