package normalize

import "strings"

// KnownNames returns the names of a file's columns as a table knows them: one that differs from a known name
// in capitals alone, or in spaces around it, is that name, unless the file has the name itself or another one
// of the kind.
func KnownNames(names, known []string) []string {
	fold := func(name string) string { return strings.ToLower(strings.TrimSpace(name)) }
	spelled, there := map[string][]string{}, map[string]int{}
	for _, k := range known {
		spelled[fold(k)] = append(spelled[fold(k)], k)
	}
	for _, name := range names {
		there[fold(name)]++
	}
	out := make([]string, len(names))
	for i, name := range names {
		out[i] = name
		if as := spelled[fold(name)]; len(as) == 1 && there[fold(name)] == 1 {
			out[i] = as[0]
		}
	}
	return out
}
