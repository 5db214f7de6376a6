package formula

import "strings"

// ReplaceNames returns a formula in which each name, with its brackets, is replaced by the result of fn.
// Functions stay, and so do the names for which fn returns "".
func ReplaceNames(text string, fn func(Name) string) string {
	var out strings.Builder
	written := 0
	Scan(text, func(Ref) string { return "" }, func(n Name) {
		if n.IsCall || n.Text == ":" {
			return
		}
		if replacement := fn(n); replacement != "" {
			out.WriteString(text[written:n.at] + replacement)
			written = n.at + len(n.Text) + len(n.Parts)
		}
	})
	return out.String() + text[written:]
}
