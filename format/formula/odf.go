package formula

import "strings"

// RewriteODF is Rewrite for a formula of OpenDocument, such as of:=SUM([$stock.B2:.B9]).
func RewriteODF(text string, fn func(Ref) string) string {
	return rewriteBrackets(text, func(address string) string { return "[" + rewriteAddress(address, fn) + "]" })
}

// unknownRef replaces a reference to another file or across sheets. It is a name rather than a reference,
// since its cells are unknown.
const unknownRef = "Elsewhere"

// FromODF returns a formula of OpenDocument with references as Excel writes them.
func FromODF(text string) string {
	_, text, _ = strings.Cut(text, "=")
	return rewriteBrackets(text, func(address string) string {
		out := unknownRef
		rewriteAddress(address, func(r Ref) string {
			out = r.String()
			if r.Sheet != "" {
				out = "'" + strings.ReplaceAll(r.Sheet, "'", "''") + "'!" + out
			}
			return ""
		})
		return out
	})
}

// RewriteAddresses is like Rewrite for a list of addresses in an attribute, such as stock.A1:stock.C9 'b
// c'.D1. It omits the addresses for which fn returns Invalid.
func RewriteAddresses(text string, fn func(Ref) string) string {
	var all []string
	for text != "" {
		end := indexOutsideQuotes(text, ' ')
		if address := rewriteAddress(text[:end], fn); address != "" && !strings.HasSuffix(address, Invalid) {
			all = append(all, address)
		}
		text = text[min(end+1, len(text)):]
	}
	return strings.Join(all, " ")
}

// rewriteBrackets replaces each bracketed address, including its brackets, with the result of fn. It skips
// string literals.
func rewriteBrackets(text string, fn func(address string) string) string {
	var out strings.Builder
	for at := 0; at < len(text); {
		end := at + 1
		switch text[at] {
		case '"':
			end = quotedEnd(text, at)
		case '[':
			end += indexOutsideQuotes(text[end:], ']')
			if end < len(text) {
				out.WriteString(fn(text[at+1 : end]))
				at = end + 1
				continue
			}
		}
		out.WriteString(text[at:end])
		at = end
	}
	return out.String()
}

// indexOutsideQuotes returns the offset of the first c outside a quoted sheet name, or len(text) if there is
// none.
func indexOutsideQuotes(text string, c byte) int {
	at := 0
	for at < len(text) && text[at] != c {
		if text[at] == '\'' {
			at = quotedEnd(text, at)
		} else {
			at++
		}
	}
	return at
}

// rewriteAddress rewrites an address such as $stock.A1:.B2. An address in another file or across sheets is
// returned unchanged.
func rewriteAddress(text string, fn func(Ref) string) string {
	split := func(corner string) (sheet, place string) {
		dot := strings.LastIndexByte(corner, '.')
		return corner[:dot+1], corner[dot+1:]
	}
	name := func(sheet string) string { return unquote(strings.TrimPrefix(strings.TrimSuffix(sheet, "."), "$")) }

	colon := indexOutsideQuotes(text, ':')
	sheet, place := split(text[:colon])
	other := "."
	if colon < len(text) {
		var to string
		other, to = split(text[colon+1:])
		place += ":" + to
	}
	r, ok := Parse(place)
	r.Sheet = name(sheet)
	if !ok || sheet == "" || indexOutsideQuotes(sheet, '#') < len(sheet) ||
		name(other) != "" && name(other) != r.Sheet {
		return text
	}
	from, to, isRange := strings.Cut(fn(r), ":")
	if !isRange {
		return sheet + from
	}
	if colon == len(text) {
		other = sheet
	}
	return sheet + from + ":" + other + to
}
