package pgparse

import "strings"

// MaxArrayElements is the maximum number of elements in an array.
const MaxArrayElements = 1 << 20

// CheckArray fails if an array has too many elements.
func CheckArray(elements int) error {
	if elements > MaxArrayElements {
		return Errorf(CodeLimit, "an array has more than %d elements", MaxArrayElements)
	}
	return nil
}

// CountElements returns the number of elements in the text form of an array, which must be valid and not
// empty.
func CountElements(text string) int {
	count, isQuoted := 1, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			isQuoted = !isQuoted
		case c == ',' && !isQuoted:
			count++
		}
	}
	return count
}

// ParseArray reads an array with one dimension, as in {a,"b c",NULL}. Its elements are strings, and nil for
// NULL. It fails if there are more than MaxArrayElements.
func ParseArray(text string) (elements []any, ok bool) {
	rest, opened := strings.CutPrefix(strings.TrimSpace(text), "{")
	if !opened || strings.TrimSpace(rest) == "}" {
		return nil, opened
	}

	for {
		var element any
		if element, rest, ok = arrayElement(strings.TrimSpace(rest)); !ok || len(elements) == MaxArrayElements {
			return nil, false
		}
		elements = append(elements, element)

		if rest, ok = strings.CutPrefix(strings.TrimSpace(rest), ","); !ok {
			return elements, rest == "}"
		}
	}
}

// arrayElement parses the element that s begins with, and returns it with the rest of s.
func arrayElement(s string) (element any, rest string, ok bool) {
	if !strings.HasPrefix(s, `"`) {
		n := strings.IndexAny(s, `,{}"\`)
		if n <= 0 {
			return nil, "", false
		}
		if text := strings.TrimSpace(s[:n]); !strings.EqualFold(text, "null") {
			element = text
		}
		return element, s[n:], true
	}

	var text []byte
	for i := 1; i < len(s); i++ {
		if s[i] == '"' {
			return string(text), s[i+1:], true
		}
		if s[i] == '\\' && i+1 < len(s) {
			i++
		}
		text = append(text, s[i])
	}
	return nil, "", false
}

// ParseBool reads a truth value.
func ParseBool(text string) (truth, ok bool) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "t", "true", "y", "yes", "on", "1":
		return true, true
	case "f", "false", "n", "no", "off", "0":
		return false, true
	}
	return false, false
}
