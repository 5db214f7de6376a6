package xlsx

import "strings"

// DefinedNames implements workbook.Book.
func (b *document) DefinedNames() map[string][]string {
	names := map[string][]string{}
	for e := range b.Tree(bookPart).All("definedName") {
		name := strings.ToLower(e.Get("name"))
		names[name] = append(names[name], e.Text())
	}
	return names
}
