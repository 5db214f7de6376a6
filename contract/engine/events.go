package engine

import "slices"

// Events returns the events that the functions emit, private ones too, in the order of the source. Events of one name
// and count of values are one, and each value has the first name that a function gives it.
func (i *Interface) Events() []Event {
	var all []Event
	for _, f := range i.Functions {
		for _, e := range f.Emits {
			at := slices.IndexFunc(all, func(known Event) bool { return known.Name == e.Name && known.Values == e.Values })
			if at < 0 {
				at, all = len(all), append(all, Event{Name: e.Name, Values: e.Values, Names: make([]string, e.Values)})
			}

			names := all[at].Names
			for n, name := range e.Names {
				if names[n] == "" && !slices.Contains(names, name) {
					names[n] = name
				}
			}
		}
	}
	return all
}
