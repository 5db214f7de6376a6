// Package puzzle solves the puzzles that the contract template "puzzles" issues: a hash with leading zero
// bits, or the weights of a small neural network. The template defines them, and checks the solutions.
package puzzle

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math/bits"
	"runtime"
	"strconv"
	"sync"
)

// The kinds of puzzles.
const (
	Hash    = "hash"
	Network = "network"
)

// Puzzle defines a series of numbered problems, called attempts. Only a few of them have a solution.
type Puzzle struct {
	Kind       string
	Difficulty int64 // zero bits of a hash, or the greatest distance of a network from its targets
	Challenge  string
}

// Solution identifies an attempt that has solved a puzzle.
type Solution struct {
	Attempt int64
	Weights []int64 // of a network; nil for a hash
}

// Solve searches the puzzle's attempts, from the number first on, until it finds a solution or ctx ends. It
// uses all processors, each on its own range of attempts, and still returns the same solution on every
// machine.
func (p Puzzle) Solve(ctx context.Context, first int64) (Solution, error) {
	search, span := p.searchHashes, int64(1<<15)
	switch p.Kind {
	case Hash:
	case Network:
		search, span = p.searchNetworks, 1
	default:
		return Solution{}, fmt.Errorf("unknown kind of puzzle %.40q", p.Kind)
	}

	found := make([]*Solution, runtime.GOMAXPROCS(0))
	for ; ctx.Err() == nil; first += span * int64(len(found)) {
		var workers sync.WaitGroup
		for i := range found {
			from := first + span*int64(i)
			workers.Go(func() { found[i] = search(from, from+span) })
		}
		workers.Wait()

		for _, s := range found {
			if s != nil {
				return *s, nil
			}
		}
	}
	return Solution{}, ctx.Err()
}

// appendText appends the puzzle's challenge and the number of an attempt. The hash of this text determines
// whether the attempt can succeed.
func (p Puzzle) appendText(dst []byte, attempt int64) []byte {
	return strconv.AppendInt(append(append(dst, p.Challenge...), ':'), attempt, 10)
}

func (p Puzzle) searchHashes(from, to int64) *Solution {
	var text []byte
	for attempt := from; attempt < to; attempt++ {
		text = p.appendText(text[:0], attempt)
		digest := sha256.Sum256(text)
		if int64(bits.LeadingZeros64(binary.BigEndian.Uint64(digest[:]))) >= p.Difficulty {
			return &Solution{Attempt: attempt}
		}
	}
	return nil
}
