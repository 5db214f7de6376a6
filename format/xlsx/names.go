package xlsx

import "strings"

// DefinedNames implements workbook.Book.
func (b *document) DefinedNames() map[string][]string { return b.listNames(false) }

// HiddenNames implements workbook.NameHider. Excel's own begin with _xl, and its Solver's with solver_.
func (b *document) HiddenNames() map[string][]string { return b.listNames(true) }

func (b *document) listNames(onlyHidden bool) map[string][]string {
	names := map[string][]string{}
	for e := range b.Tree(bookPart).All("definedName") {
		name := strings.ToLower(e.Get("name"))
		if !onlyHidden || isTrue(e.Get("hidden")) && !strings.HasPrefix(name, "_xl") && !strings.HasPrefix(name, "solver_") {
			names[name] = append(names[name], e.Text())
		}
	}
	return names
}
