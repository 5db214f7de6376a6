package normalize

import "strings"

// KnownNames maps the column names of a file to a table's known names. A name that differs from a known name
// only in case or in surrounding spaces is replaced by the known name, unless the match is ambiguous because
// the file or the table has several such names.
func KnownNames(names, known []string) []string {
	fold := func(name string) string { return strings.ToLower(strings.TrimSpace(name)) }
	spellings, counts := map[string][]string{}, map[string]int{}
	for _, k := range known {
		spellings[fold(k)] = append(spellings[fold(k)], k)
	}
	for _, name := range names {
		counts[fold(name)]++
	}
	out := make([]string, len(names))
	for i, name := range names {
		out[i] = name
		if matches := spellings[fold(name)]; len(matches) == 1 && counts[fold(name)] == 1 {
			out[i] = matches[0]
		}
	}
	return out
}
