package puzzle

import (
	"crypto/sha256"
	"math/rand/v2"
	"slices"
)

// The dimensions of a neural network puzzle. Each hidden unit has one weight per input, and one output
// weight.
const (
	inputs    = 4
	units     = 4
	samples   = 24
	maxWeight = 64  // in sixteenths
	scale     = 256 // of the output, which is a product of two weights
)

// trainingSteps is the number of training steps spent on one attempt at the puzzle. Each attempt has its own
// data, and no neural network fits some of these well, so moving on to the next attempt is better than
// training longer.
const trainingSteps = 30_000

// sample holds the inputs of the network, followed by the target output.
type sample [inputs + 1]int64

// unit holds the weights of a hidden unit: the input weights, followed by the output weight.
type unit [inputs + 1]int64

// output returns the contribution of this hidden unit to the neural network's output.
func (u *unit) output(s *sample) int64 {
	return u[inputs] * max(0, u[0]*s[0]+u[1]*s[1]+u[2]*s[2]+u[3]*s[3])
}

func (p Puzzle) searchNetworks(from, to int64) *Solution {
	for attempt := from; attempt < to; attempt++ {
		text := p.appendText(nil, attempt)
		if weights := train(deriveSamples(text), p.Difficulty, rand.New(rand.NewChaCha8(sha256.Sum256(text)))); weights != nil {
			return &Solution{Attempt: attempt, Weights: weights}
		}
	}
	return nil
}

// deriveSamples returns the training samples for one attempt at the puzzle. They are taken from the
// hexadecimal digits of two hashes of text.
func deriveSamples(text []byte) *[samples]sample {
	var digits []int64
	for _, suffix := range []string{":a", ":b"} {
		for _, b := range sha256.Sum256(slices.Concat(text, []byte(suffix))) {
			digits = append(digits, int64(b>>4)-8, int64(b&15)-8)
		}
	}

	var all [samples]sample
	for i := range all {
		all[i] = sample(digits[i*len(sample{}):])
	}
	return &all
}

// train returns weights whose total distance from the targets is at most allowed, or nil if it finds none. It
// searches by threshold accepting: a random change of one weight is kept unless it increases the distance by
// more than a threshold, which falls to zero. Early on, the threshold lets the search escape local minima.
func train(all *[samples]sample, allowed int64, rng *rand.Rand) []int64 {
	var network [units]unit
	var residuals, changed [samples]int64 // output minus target
	distance := int64(0)
	for i := range all {
		residuals[i] = -scale * all[i][inputs]
		distance += abs(residuals[i])
	}

	for left := int64(trainingSteps); left > 0 && distance > allowed; left-- {
		old := &network[rng.IntN(units)]
		next := *old
		weight := &next[rng.IntN(len(next))]
		*weight = min(max(*weight+rng.Int64N(9)-4, -maxWeight), maxWeight)

		sum := int64(0)
		for i := range all {
			changed[i] = residuals[i] + next.output(&all[i]) - old.output(&all[i])
			sum += abs(changed[i])
		}
		if sum-distance <= 2*scale*left/trainingSteps {
			*old, residuals, distance = next, changed, sum
		}
	}

	if distance > allowed {
		return nil
	}
	var weights []int64
	for _, u := range network {
		weights = append(weights, u[:]...)
	}
	return weights
}

func abs(n int64) int64 { return max(n, -n) }
