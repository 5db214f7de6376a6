package catalogexec

import "slices"

// plan is a join: loops over tables in each other, and conditions that all have to hold.
type plan struct {
	steps      []*step
	conditions []condition
}

// condition is a part of WHERE or ON.
type condition struct {
	test  *expr
	sides []*expr // of an equation whose values can be looked up
}

// step is a loop over the rows of a table, or over those of the side of an outer join that may be missing.
type step struct {
	frame    *frame
	source   *relation
	optional *plan

	tests  []*expr // that can be made once the step has its row
	probe  *expr   // if not nil, only rows are looked at that have its value in column
	column int
	index  map[any][][]any
}

// frames returns those that a plan sets.
func (p *plan) frames() (all []*frame) {
	for _, s := range p.steps {
		all = append(all, s.frames()...)
	}
	return all
}

func (s *step) frames() []*frame {
	if s.optional != nil {
		return s.optional.frames()
	}
	return []*frame{s.frame}
}

// needs returns the frames that others have to set before a step.
func (s *step) needs() (all []*frame) {
	if s.optional == nil {
		return s.source.uses
	}
	for _, inner := range s.optional.steps {
		all = append(all, inner.needs()...)
	}
	for _, c := range s.optional.conditions {
		all = append(all, c.test.uses...)
	}
	return without(all, s.frames())
}

func without(all, some []*frame) []*frame {
	return slices.DeleteFunc(slices.Clone(all), func(f *frame) bool { return slices.Contains(some, f) })
}

func intersects(a, b []*frame) bool {
	return slices.ContainsFunc(a, func(f *frame) bool { return slices.Contains(b, f) })
}

// orderSteps orders the steps so that rows are looked up where they can be, and gives each condition to the
// first step that can test it. Tools write their joins as lists of nine tables.
func (c *compiler) orderSteps(p *plan) {
	unset, waiting, untested := p.frames(), p.steps, slices.Clone(p.conditions)
	p.steps = nil

	for len(waiting) > 0 {
		c.spend(len(waiting) * len(unset) * (1 + len(untested)))
		best, bestScore := 0, -1
		for i, s := range waiting {
			if score := s.score(untested, unset); score > bestScore {
				best, bestScore = i, score
			}
		}

		s := waiting[best]
		waiting, unset = slices.Delete(waiting, best, best+1), without(unset, s.frames())
		untested = slices.DeleteFunc(untested, func(cond condition) bool {
			isDue := !intersects(cond.test.uses, unset)
			if isDue {
				s.tests = append(s.tests, cond.test)
			}
			return isDue
		})
		if p.steps = append(p.steps, s); s.optional != nil {
			c.orderSteps(s.optional)
		}
	}
}

// score says how good it is to take a step next, -1 if it cannot be taken yet. It chooses the probe for that
// case.
func (s *step) score(conditions []condition, unset []*frame) (score int) {
	switch {
	case intersects(s.needs(), unset):
		return -1
	case s.optional != nil, len(s.source.uses) > 0:
		return 1
	}

	s.probe = nil
	for _, cond := range conditions {
		for i, side := range cond.sides {
			other := cond.sides[1-i]
			if side.frame != s.frame || intersects(other.uses, unset) {
				continue
			}
			// A link to another table finds fewer rows than a kind does, as in relkind = 'r'.
			if good := 2 + min(len(other.uses), 1); good > score {
				score, s.probe, s.column = good, other, side.at
			}
		}
	}
	return score
}

// run calls found for every combination of rows that steps have.
func (c *compiler) run(steps []*step, found func()) {
	if len(steps) == 0 {
		found()
		return
	}

	s := steps[0]
	proceed := func() {
		c.checkCanceled()
		if !slices.ContainsFunc(s.tests, func(test *expr) bool { return test.eval() != true }) {
			c.run(steps[1:], found)
		}
	}
	if s.optional == nil {
		for _, s.frame.row = range s.rows() {
			proceed()
		}
		return
	}

	matched := false
	c.run(s.optional.steps, func() {
		matched = true
		proceed()
	})
	if !matched {
		for _, f := range s.frames() {
			f.row = nil
		}
		proceed()
	}
}

func (s *step) rows() [][]any {
	all := s.source.rows()
	if s.probe == nil || len(all) == 0 {
		return all
	}
	if s.index == nil {
		s.index = map[any][][]any{}
		for _, row := range all {
			s.index[row[s.column]] = append(s.index[row[s.column]], row)
		}
	}
	return s.index[s.probe.eval()]
}
