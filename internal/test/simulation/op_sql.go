package simulation

import (
	"fmt"
	"strings"
)

// orCall returns a command's line or, one time in four, a call of the SQL procedure that does the same. An
// empty argument is NULL.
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
