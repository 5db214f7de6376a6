package lang

import "slices"

// Events returns the events that the functions emit, including private functions, in source order.
func (i *Interface) Events() []Event {
	var all []Event
	for _, f := range i.Functions {
		for _, e := range f.Emits {
			all = AddEvent(all, e)
		}
	}
	return all
}

// AddEvent adds a copy of e to the list all. Events with the same name and number of values are merged. Each
// value of a merged event keeps the first name given to it that no other value of the event has. Its type is
// "any" unless all merged events agree on the type.
func AddEvent(all []Event, e Event) []Event {
	at := slices.IndexFunc(all, func(known Event) bool { return known.Name == e.Name && known.Values == e.Values })
	if at < 0 {
		at, all = len(all), append(all, Event{Name: e.Name, Values: e.Values, Names: make([]string, e.Values), Types: slices.Clone(e.Types)})
	}

	known := all[at]
	for i := range e.Values {
		if known.Names[i] == "" && !slices.Contains(known.Names, e.Names[i]) {
			known.Names[i] = e.Names[i]
		}
		if known.Types[i] != e.Types[i] {
			known.Types[i] = "any"
		}
	}
	return all
}
