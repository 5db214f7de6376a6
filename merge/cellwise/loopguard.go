package cellwise

import "errors"

// ErrEndless means that a merge has gone round in circles.
var ErrEndless = errors.New("the merge does not come to an end")

// maxIdleRounds is how many rounds in a row may leave their sets as they were. Such a round can still change
// the method of the next one, but only a few times.
const maxIdleRounds = 8

// A LoopGuard bounds a loop that should end because each round adds to some finite sets. So no limit depends
// on the size of a merge.
type LoopGuard struct{ largest, idleRounds int }

// Check takes the size of these sets before a round. It fails with ErrEndless if they have stopped growing.
func (g *LoopGuard) Check(size int) error {
	if size > g.largest {
		g.largest, g.idleRounds = size, 0
		return nil
	}
	g.idleRounds++
	if g.idleRounds > maxIdleRounds {
		return ErrEndless
	}
	return nil
}
