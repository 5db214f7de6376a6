package simulation

import "fmt"

// eraseFamily erases values from the history.
func eraseFamily() family {
	return family{operations: []operation{
		{"erase", 2, (*actor).erase},
	}}
}

// erase erases the earlier values of a cell in the central repository (a.hub). An erasure spreads with any
// fetch and cannot be undone, so from then on the model allows these values to be either present or missing
// on every branch.
func (a *actor) erase() bool {
	a = a.actor(a.hub, a.random.Uint64())
	c, found := a.pickTextCell()
	if !found {
		return false
	}
	t := a.view.table(stock)
	return a.run(fmt.Sprintf("erase %s %s %s --reason private", t.name, c.row, t.columns[c.column]), func() {
		a.hasErased = true
		for _, e := range a.model.edits {
			if e.cell == c && a.view.shown[e.word] == 0 {
				e.isDoubtful = true
			}
		}
	})
}
