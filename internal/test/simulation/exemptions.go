package simulation

// An exemption is a condition under which the simulation leaves out a step or a check. One state is checked
// after many commands, so uses are counted by history: percent bounds the histories that use the exemption,
// among those that ask for it.
type exemption struct {
	name    string
	percent float64
}

// exempts notes whether the history uses an exemption, and returns isUsed.
func (m *model) exempts(name string, percent float64, isUsed bool) bool {
	if m.exemptions == nil {
		m.exemptions = map[exemption]bool{}
	}
	e := exemption{name, percent}
	m.exemptions[e] = m.exemptions[e] || isUsed
	return isUsed
}

// countExemptions adds those of an ended history to the test's.
func (w *world) countExemptions() {
	for e, isUsed := range w.model.exemptions {
		w.Exemptions.Allows(e.name, e.percent, isUsed)
	}
}
