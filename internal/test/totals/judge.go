// Package totals judges merges by what users count on: if each transaction keeps a total, every head keeps
// it, and no row exists without the transaction that created it. The judge knows no merge rule, and excuses
// nothing. A merge that is refused fails too.
package totals

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"aergo/table"
)

// People is the number of people in a World.
const People = 3

// World is a product under test, in which people who are numbered from 0 each have a branch.
type World interface {
	Rows(person int) Rows
	// Commit commits one transaction.
	Commit(person int, tx []table.Spec) error
	// Actions returns all else that people can do.
	Actions() []Action
}

// Action is a step that makes no new transaction of the trade. Do reports whether anything has changed.
type Action struct {
	Name       string
	NeedsOther bool // it reads another person's branch
	Weight     int  // its frequency in random histories, where all moves of the trade together have movesWeight
	Do         func(person, other int) (bool, error)
}

const movesWeight = 12

// game plays a trade in a world.
type game struct {
	World
	trade Trade
	log   []string
}

// moves returns the trade's moves as actions.
func (g *game) moves() (actions []Action) {
	for _, m := range g.trade.Moves {
		actions = append(actions, Action{Name: m.Name, Do: func(person, _ int) (bool, error) {
			tx := m.Make(g.Rows(person), int64(len(g.log)+1))
			if tx == nil {
				return false, nil
			}
			if files, ok := g.World.(FileWorld); ok && strings.HasSuffix(m.Name, inFile) {
				return true, files.Save(person, tx)
			}
			return true, g.Commit(person, tx)
		}})
	}
	return actions
}

// play takes a step, and judges the head that it leads to. Its error lists the history.
func (g *game) play(a Action, person, other int) (bool, error) {
	hasChanged, err := a.Do(person, other)
	if !hasChanged && err == nil {
		return false, nil
	}
	rows, line := g.Rows(person), fmt.Sprint(person, " ", a.Name)
	if a.NeedsOther {
		line += fmt.Sprint(" ", other)
	}
	g.log = append(g.log, fmt.Sprintf("%-26s %v", line, rows))
	if err = cmp.Or(err, g.trade.Check(rows)); err != nil {
		return true, fmt.Errorf("%s: %w, after\n%s", g.trade.Name, err, strings.Join(g.log, "\n"))
	}
	return true, nil
}

// draw holds the random numbers that choose one step.
type draw struct{ move, action, person, other int }

// PlayRandom plays a history of three people, with up to the given number of steps. If it goes wrong, the
// error lists it without the steps that do not matter.
func PlayRandom(newWorld func() World, trade Trade, steps int, seed uint64) error {
	random, draws := rand.New(rand.NewPCG(seed, 1)), make([]draw, steps)
	for i := range draws {
		person := random.IntN(People)
		draws[i] = draw{random.Int(), random.Int(), person, (person + 1 + random.IntN(People-1)) % People}
	}
	err := playDraws(newWorld(), trade, draws)
	if err == nil {
		return nil
	}
	for i := len(draws) - 1; i >= 0; i-- {
		fewer := slices.Concat(draws[:i], draws[i+1:])
		if still := playDraws(newWorld(), trade, fewer); still != nil {
			draws, err = fewer, still
		}
	}
	return fmt.Errorf("seed %d: %w", seed, err)
}

// PlayScript plays steps in the form in which an error lists them, such as "2 merges --theirs 0".
func PlayScript(w World, trade Trade, steps ...string) error {
	g := &game{World: w, trade: trade}
	actions := slices.Concat(w.Actions(), g.moves())
	for _, step := range steps {
		person, name, other := int(step[0]-'0'), step[2:], 0
		if last := name[len(name)-1]; last >= '0' && last < '0'+People {
			name, other = name[:len(name)-2], int(last-'0')
		}
		at := slices.IndexFunc(actions, func(a Action) bool { return a.Name == name })
		if at < 0 {
			return fmt.Errorf("%s has no step %q", trade.Name, step)
		}
		if _, err := g.play(actions[at], person, other); err != nil {
			return err
		}
	}
	return nil
}

func playDraws(w World, trade Trade, draws []draw) error {
	g := &game{World: w, trade: trade}
	moves := g.moves()
	var actions []Action
	for _, a := range w.Actions() {
		actions = append(actions, slices.Repeat([]Action{a}, a.Weight)...)
	}
	for _, d := range draws {
		a := moves[d.move%len(moves)]
		if n := d.action % (len(actions) + movesWeight); n < len(actions) {
			a = actions[n]
		}
		if _, err := g.play(a, d.person, d.other); err != nil {
			return err
		}
	}
	return nil
}
