// Package reserved tells aergo's own tables from those of its users.
package reserved

import "strings"

// IsTable reports whether aergo maintains a table for its own use, such as aergo-files or aergo.contracts.
func IsTable(name string) bool {
	return strings.HasPrefix(name, "aergo.") || strings.HasPrefix(name, "aergo-") || strings.HasPrefix(name, "aergo_")
}
