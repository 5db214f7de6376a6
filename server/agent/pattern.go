package agent

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"aergo/internal/plainjson"
	"aergo/table/value"
)

// values holds the values available to placeholders: an event's values by name and by number, and the agent's
// own values, whose names begin with @. Each is a decoded JSON value, with json.Number for numbers.
type values map[string]any

// failure is an error that retrying cannot fix. Its message may be written to the ledger, so it must not
// contain text from the outside system.
type failure struct {
	message string
	cause   error // shown only in the report; may be nil
}

func (f *failure) Error() string {
	if f.cause == nil {
		return f.message
	}
	return f.message + ": " + f.cause.Error()
}

func failf(format string, args ...any) error { return &failure{message: fmt.Sprintf(format, args...)} }

// get returns the value with the given name. Dots select object members, and list elements counted from 1. A
// member of a one-element list is looked up in that element. Any error is a *failure.
func (v values) get(name string) (any, error) {
	path := strings.Split(name, ".")
	at, ok := v[path[0]]
	for i := 1; ok && i < len(path); i++ {
		if list, isList := at.([]any); isList {
			n, err := strconv.Atoi(path[i])
			switch {
			case len(list) == 0:
				return nil, failf("nothing is found")
			case err == nil && n >= 1 && n <= len(list):
				at = list[n-1]
				continue
			case err != nil && len(list) > 1:
				return nil, failf("%d are found, and not one", len(list))
			}
			at = list[0]
		}

		members, _ := at.(map[string]any)
		at, ok = members[path[i]]
	}

	if !ok {
		return nil, failf("there is no %s", strings.TrimPrefix(name, "@"))
	}
	return at, nil
}

// valueOf converts an encoded ledger value to a Go value that can be stored in a [values] map. Bytes are
// hex-encoded.
func valueOf(enc []byte) any {
	plain := value.AppendPlain(nil, enc)
	if v, ok := decodeJSON(plain); ok && bytes.Equal(plain, value.AppendJSON(nil, enc)) {
		return v
	}
	return string(plain)
}

// decodeJSON decodes text, with json.Number for numbers, and reports whether it is valid JSON.
func decodeJSON(text []byte) (v any, ok bool) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	ok = json.Valid(text) && d.Decode(&v) == nil
	return v, ok
}

func jsonOf(v any) string {
	text, _ := plainjson.Marshal(v) // v holds only JSON types
	return string(text)
}

// textOf returns a string unchanged, "" for null, and JSON for any other value.
func textOf(v any) string {
	if text, isText := v.(string); isText || v == nil {
		return text
	}
	return jsonOf(v)
}

// pattern is a parsed setting that may contain placeholders, which are names in braces.
type pattern []piece

// piece is a part of a pattern: either literal text or the name of a placeholder.
type piece struct{ text, name string }

func (p piece) isSecret() bool { return strings.Contains(p.name, ":") }

// parsePattern splits text into pieces. Braces around anything but a name are literal, and {{ is an escaped
// brace.
func parsePattern(text string) (p pattern) {
	braces := regexp.MustCompile(`\{\{|\{(@?[\pL\pN_][\pL\pN_.-]*|(?:env|file):[^{}]+)\}`)
	for text != "" {
		at := braces.FindStringSubmatchIndex(text)
		switch {
		case at == nil:
			return append(p, piece{text: text})
		case at[0] > 0:
			p, text = append(p, piece{text: text[:at[0]]}), text[at[0]:]
		case at[2] < 0:
			p, text = append(p, piece{text: "{"}), text[at[1]:]
		default:
			p, text = append(p, piece{name: text[at[2]:at[3]]}), text[at[1]:]
		}
	}
	return p
}

// fill returns the text with each placeholder replaced by its value, passed through escape unless that is
// nil. Any error is a *failure.
func (p pattern) fill(v values, escape func(string) string) (string, error) {
	var out strings.Builder
	for _, each := range p {
		if each.name == "" {
			out.WriteString(each.text)
			continue
		}

		got, err := v.get(each.name)
		if err != nil {
			return "", err
		}
		text := textOf(got)
		if escape != nil {
			text = escape(text)
		}
		out.WriteString(text)
	}
	return out.String(), nil
}

// value is like fill, but if the pattern is a single placeholder, it returns the value with its original
// type.
func (p pattern) value(v values) (any, error) {
	if len(p) == 1 && p[0].name != "" {
		return v.get(p[0].name)
	}
	return p.fill(v, nil)
}

// withPlaceholder returns the pattern with every placeholder replaced by text.
func (p pattern) withPlaceholder(text string) string {
	var out strings.Builder
	for _, each := range p {
		out.WriteString(each.text)
		if each.name != "" {
			out.WriteString(text)
		}
	}
	return out.String()
}
