package formula

import (
	"cmp"
	"regexp"
	"strings"
)

// Replace is like Rewrite, but the caller defines the notation of references: pattern must match a reference
// at the start of a text. Each sheet name is replaced by the result of sheet, and each reference by the
// result of ref. ref receives the name of the reference's sheet, which is empty for the formula's own sheet.
func Replace(text string, pattern *regexp.Regexp, sheet func(name string) string, ref func(sheet, text string) string) string {
	var out strings.Builder
	on, isForeign := "", false
	for at := 0; at < len(text); {
		end, piece, prefix := at+1, "", ""
		switch c := text[at]; {
		case c == '"':
			end = quotedEnd(text, at)
		case c == '[':
			end = bracketsEnd(text, at)
			if end < len(text) && isWordByte(text[end]) { // a sheet of another workbook follows
				prefix = "["
			}
		case c == '\'' || isWordByte(c):
			bang, isSheet := sheetEnd(text, at)
			if isSheet {
				end, prefix = bang+1, on+unquote(text[at:bang])
				if !strings.ContainsAny(prefix, "[:") && sheet(prefix) != prefix {
					piece = QuoteSheet(sheet(prefix)) + "!"
				}
				break
			}
			end = max(wordEnd(text, at), end)
			if match := pattern.FindString(text[at:]); match != "" && endsRef(text, at+len(match)) {
				end = at + len(match)
				if !isForeign {
					piece = ref(on, match)
				}
			}
		}
		piece = cmp.Or(piece, text[at:end])
		out.WriteString(piece)
		at, on, isForeign = end, prefix, strings.ContainsAny(prefix, "[:")
	}
	return out.String()
}

func endsRef(text string, at int) bool {
	return at == len(text) || !isWordByte(text[at]) && strings.IndexByte("([!", text[at]) < 0
}

// QuoteSheet returns a sheet name as it is written before a reference, with quotes if necessary.
func QuoteSheet(name string) string {
	isWord := name != "" && !strings.ContainsFunc(name, func(r rune) bool { return r != '_' && (r|0x20 < 'a' || r|0x20 > 'z') })
	if isWord && len(name) > len("RC") { // R, C and RC are references in R1C1 notation
		return name
	}
	return "'" + strings.ReplaceAll(name, "'", "''") + "'"
}

// IsPortableODF reports whether FromODF keeps all references of a formula.
func IsPortableODF(text string) bool { return !strings.Contains(FromODF(text), unknownRef) }

// ToODF is the reverse of FromODF.
func ToODF(text string) string {
	const from, to = "\x00", "\x01" // delimit a reference until its sheet prefix is removed
	marked := Rewrite(text, func(r Ref) string {
		sheet := ""
		if r.Sheet != "" {
			sheet = "$" + QuoteSheet(r.Sheet)
		}
		return from + sheet + "." + strings.Replace(r.String(), ":", ":.", 1) + to
	})
	prefixes := regexp.MustCompile(`"[^"]*"|('([^']|'')*'!|[\w.\x{80}-\x{10ffff}]+!)?\x00[^\x01]*\x01`)
	return "of:=" + prefixes.ReplaceAllStringFunc(marked, func(match string) string {
		if _, address, ok := strings.Cut(match, from); ok {
			return "[" + strings.TrimSuffix(address, to) + "]"
		}
		return match
	})
}

// RenameODFSheets rewrites the names of sheets in a formula of OpenDocument.
func RenameODFSheets(text string, sheet func(name string) string) string {
	return rewriteBrackets(text, func(address string) string { return "[" + RenameAddressSheets(address, sheet) + "]" })
}

// RenameAddressSheets renames the sheets in a list of cell addresses, as [RenameODFSheets] does in a formula.
func RenameAddressSheets(text string, sheet func(name string) string) string {
	var out strings.Builder
	for text != "" {
		end := min(indexOutsideQuotes(text, ' '), indexOutsideQuotes(text, ':'))
		corner := text[:end]
		if dot := strings.LastIndexByte(corner, '.'); dot > 0 && indexOutsideQuotes(corner, '#') == len(corner) {
			written := strings.TrimPrefix(corner[:dot], "$")
			if name := unquote(written); sheet(name) != name {
				corner = corner[:dot-len(written)] + QuoteSheet(sheet(name)) + corner[dot:]
			}
		}
		next := min(end+1, len(text))
		out.WriteString(corner + text[end:next])
		text = text[next:]
	}
	return out.String()
}
