package totals

import "slices"

// Tally counts the histories of an enumeration.
type Tally struct {
	Histories, Wrong int
	Shortest         error // the shortest wrong history

	shortestSteps int
}

// Enumerate plays all histories of two people up to a length. It counts once those that differ only in the
// people's names, or in the order of independent steps. save returns a function that takes a person's branch
// back to its present head.
func Enumerate(w World, save func(person int) (restore func()), trade Trade, steps int) Tally {
	e := &enumeration{game: game{World: w, trade: trade}, save: save, steps: steps, isSeen: map[uint64]bool{}}
	e.actions = slices.Concat(w.Actions(), e.moves())
	e.walk(past{})
	return e.Tally
}

type enumeration struct {
	game
	Tally
	save    func(int) func()
	steps   int
	actions []Action // the moves come last
	isSeen  map[uint64]bool
}

// past has a hash of the steps that each person's head results from: first as they are, and then with the two
// people swapped.
type past [2][2]uint64

func mix(a, b uint64) uint64 {
	a = (a ^ b*0x9e3779b97f4a7c15 + 1) * 0xbf58476d1ce4e5b9
	return a ^ a>>29
}

func (p past) after(person, action int, needsOther bool) past {
	for swapped := range p {
		who := person ^ swapped
		p[swapped][who] = mix(mix(p[swapped][who], uint64(who+1)), uint64(action+1))
		if needsOther {
			p[swapped][who] = mix(p[swapped][who], p[swapped][1-who])
		}
	}
	return p
}

func (p past) id() uint64 { return min(mix(mix(1, p[0][0]), p[0][1]), mix(mix(1, p[1][0]), p[1][1])) }

func (e *enumeration) walk(p past) {
	actions, length := e.actions, len(e.log)
	if length+1 == e.steps { // a move keeps the total, so it cannot end a wrong history
		actions = actions[:len(actions)-len(e.trade.Moves)]
	}
	for person := range 2 {
		restore := e.save(person)
		for i, a := range actions {
			next := p.after(person, i, a.NeedsOther)
			if e.isSeen[next.id()] {
				continue
			}
			e.isSeen[next.id()] = true
			hasChanged, err := e.play(a, person, 1-person)
			if !hasChanged {
				continue
			}
			e.count(err)
			if err == nil && length+1 < e.steps {
				e.walk(next)
			}
			restore()
			e.log = e.log[:length]
		}
	}
}

func (e *enumeration) count(err error) {
	e.Histories++
	if err == nil {
		return
	}
	e.Wrong++
	if e.Shortest == nil || len(e.log) < e.shortestSteps {
		e.Shortest, e.shortestSteps = err, len(e.log)
	}
}
