package cli

import (
	"strings"

	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
)

// EventLine formats an event like a call: contract.Name(value, ...).
func EventLine(e repo.Event) string {
	return ui.Clean(e.Contract + "." + e.Name + "(" + strings.Join(lists.Map(e.Values, Plain), ", ") + ")")
}
