package simulation

import (
	"fmt"
	"strings"
)

// orCall returns line or, one time in four, a call of the equivalent SQL procedure. An empty argument becomes
// NULL.
func (a *actor) orCall(line, procedure string, args ...string) string {
	if !a.chance(4) {
		return line
	}
	literals := make([]string, len(args))
	for i, arg := range args {
		literals[i] = "NULL"
		if arg != "" {
			literals[i] = "'" + arg + "'"
		}
	}
	return fmt.Sprintf(`sql "CALL aergo_%s(%s)"`, procedure, strings.Join(literals, ", "))
}
