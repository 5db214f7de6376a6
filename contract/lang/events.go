package lang

import "slices"

// Events returns the events that the functions emit, private ones too, in the order of the source.
func (i *Interface) Events() []Event {
	var all []Event
	for _, f := range i.Functions {
		for _, e := range f.Emits {
			all = AddEvent(all, e)
		}
	}
	return all
}

// AddEvent adds an event to a list, which gets copies of its names and types. Events of one name and count of
// values are one: each value has the first name that is given to it and to no other, and is of any type
// unless all agree.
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
