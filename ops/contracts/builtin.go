package contracts

import (
	"fmt"
	"strings"

	"aergo/branch"
	"aergo/contract/languages"
	"aergo/internal/lists"
	"aergo/repo/object"
)

// lookupBuiltin returns the built-in contract of a name, and whether there is one.
func lookupBuiltin(name string) (languages.Builtin, bool) {
	return lists.Find(languages.Builtins(branch.Edition), func(b languages.Builtin) bool { return b.Name == name })
}

// builtinContract returns a Contract for a built-in contract. Its source is a generated list of its
// functions.
func builtinContract(b languages.Builtin) Contract {
	offered := b.New(b.Name).Describe()
	source := fmt.Appendf(nil, "-- %s\n-- It is built in: every repository has it, and nobody changes it.\n", offered.Comment)
	for _, f := range offered.Functions {
		var parameters []string
		for _, p := range f.Parameters {
			parameters = append(parameters, p.Name+" "+strings.ToUpper(p.Type))
		}
		source = fmt.Appendf(source, "\n-- %s\nFUNCTION %s(%s);\n", f.Comment, f.Name, strings.Join(parameters, ", "))
	}
	return Contract{Name: b.Name, Kind: kindBuiltin, Source: source, Hash: object.Sum(source), Closed: true}
}
