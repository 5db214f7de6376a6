package replica

import "testing"

// Only a head that leaves changes behind is a reorganisation.
func TestReorganisationsAreCounted(t *testing.T) {
	after := func(parent *position, idle bool) *position {
		return &position{parent: parent, height: parent.height + 1, idle: idle}
	}
	final := &position{height: 7}
	work, idle := after(final, false), after(final, true)

	for name, c := range map[string]struct {
		from, to *position
		want     uint64
	}{
		"onwards":                  {work, after(work, false), 0},
		"from an idle fork":        {idle, work, 0},
		"from idle blocks on work": {after(work, true), after(work, false), 0},
		"from work":                {work, after(idle, true), 1},
		"from work further down":   {after(work, true), idle, 1},
	} {
		n := &Node{final: final, head: c.from}
		if n.moveHead(c.to); n.reorganisations != c.want || n.head != c.to {
			t.Errorf("%s: %d", name, n.reorganisations)
		}
	}
}
