package cli

import (
	"strings"

	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/table/value"
)

// EventLine formats an event like a call: contract.Name(value, ...).
func EventLine(e repo.Event) string {
	var values []string
	for _, v := range e.Values {
		values = append(values, string(value.AppendPlain(nil, v)))
	}
	return ui.Clean(e.Contract + "." + e.Name + "(" + strings.Join(values, ", ") + ")")
}
