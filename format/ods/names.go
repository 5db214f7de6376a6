package ods

import (
	"strings"

	"aergo/format/formula"
)

// DefinedNames implements workbook.Book.
func (b *document) DefinedNames() map[string][]string {
	names := map[string][]string{}
	for e := range b.Tree(contentPart).All("named-range", "named-expression") {
		name, text := strings.ToLower(e.Get("name")), e.Get("expression")
		if e.Name == "named-range" {
			text = "=[" + e.Get("cell-range-address") + "]"
		}
		names[name] = append(names[name], formula.FromODF(text))
	}
	return names
}
