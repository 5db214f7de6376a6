package mirror

import (
	"embed"
	"slices"

	"aergo/server/gateway"
)

//go:embed web
var files embed.FS

func (s *Service) part() gateway.Part {
	list := func(v *gateway.Visit) (gateway.Answer, error) {
		return gateway.JSON(gateway.List[State]{Items: s.visibleStates(v)}), nil
	}
	page := func(v *gateway.Visit) (gateway.Answer, error) {
		return v.Render(gateway.Page{Template: "schedules", Title: "Schedules", Main: s.visibleStates(v)})
	}

	return gateway.Part{
		Routes: []gateway.Route{{Name: "schedules", Handle: list}, {Name: "schedules", Page: true, Handle: page}},
		Tabs: []gateway.Tab{{
			Title: "Schedules", Page: "schedules", Shown: func(v *gateway.Visit) bool { return len(s.readableStates(v)) > 0 },
		}},
		Files: files,
	}
}

// readableStates returns the schedules of the visited repository, without the branches that the caller may
// not read.
func (s *Service) readableStates(v *gateway.Visit) []State {
	hidden := func(b Branch) bool {
		_, ok := v.Branch(string(b.Name))
		return !ok
	}

	out := []State{}
	for _, state := range s.States() {
		// Only callers who may read all branches learn that the target branch of a scheduled merge is
		// missing.
		if state.Repository != v.Name() || hidden(Branch{Name: state.Into}) && v.Allow(gateway.Read, "") != nil {
			continue
		}
		state.Branches = slices.DeleteFunc(slices.Clone(state.Branches), hidden)
		out = append(out, state)
	}
	return out
}

// visibleStates is like readableStates, but hides each scheduled task's source address and error from callers
// who may not write, since both reveal other hosts and branches.
func (s *Service) visibleStates(v *gateway.Visit) []State {
	out := s.readableStates(v)
	for i, state := range out {
		if v.RequireSignIn() != nil || v.Allow(gateway.Propose, state.Into) != nil {
			out[i].From, out[i].Error, out[i].Hint = "", "", ""
		}
	}
	return out
}
