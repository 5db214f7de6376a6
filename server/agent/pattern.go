package agent

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"aergo/table/value"
)

// values are what braces can name: those of an event by name and by number, and the agent's own, which begin
// with @. Each is what JSON decodes to, with json.Number for numbers.
type values map[string]any

// failure says that trying again is of no use. Its words may get into the ledger, so they are our own.
type failure struct {
	words string
	cause error // for the report; may be nil
}

func (f *failure) Error() string {
	if f.cause == nil {
		return f.words
	}
	return f.words + ": " + f.cause.Error()
}

func failf(format string, args ...any) error { return &failure{words: fmt.Sprintf(format, args...)} }

// get returns the value of a name. Dots select members, and elements counted from 1. A list of one element
// stands for that element. The error is a failure.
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

// valueOf returns a value of the ledger as one of values. Bytes become their hexadecimal digits.
func valueOf(enc []byte) any {
	plain := value.AppendPlain(nil, enc)
	if v, ok := decode(plain); ok && bytes.Equal(plain, value.AppendJSON(nil, enc)) {
		return v
	}
	return string(plain)
}

// decode returns what a text of JSON says.
func decode(text []byte) (v any, ok bool) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	ok = json.Valid(text) && d.Decode(&v) == nil
	return v, ok
}

func jsonOf(v any) string {
	var text strings.Builder
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // v holds only what JSON can encode
	return strings.TrimSuffix(text.String(), "\n")
}

// textOf returns a text as it is, nothing for null, and JSON for all else.
func textOf(v any) string {
	if text, isText := v.(string); isText || v == nil {
		return text
	}
	return jsonOf(v)
}

// pattern is a text of the settings with names in braces.
type pattern []piece

// piece has a text or a name.
type piece struct{ text, name string }

func (p piece) isSecret() bool { return strings.Contains(p.name, ":") }

// parsePattern cuts a text into pieces. Braces around anything but a name are text, and {{ stands for one
// brace.
func parsePattern(typed string) (p pattern) {
	braces := regexp.MustCompile(`\{\{|\{(@?[\pL\pN_][\pL\pN_.-]*|(?:env|file):[^{}]+)\}`)
	for typed != "" {
		at := braces.FindStringSubmatchIndex(typed)
		switch {
		case at == nil:
			return append(p, piece{text: typed})
		case at[0] > 0:
			p, typed = append(p, piece{text: typed[:at[0]]}), typed[at[0]:]
		case at[2] < 0:
			p, typed = append(p, piece{text: "{"}), typed[at[1]:]
		default:
			p, typed = append(p, piece{name: typed[at[2]:at[3]]}), typed[at[1]:]
		}
	}
	return p
}

// fill returns the text with values in it, each as escape writes it; nil leaves them as they are. The error
// is a failure.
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

// value is fill, but a name that stands alone gives its value, of whatever type that is.
func (p pattern) value(v values) (any, error) {
	if len(p) == 1 && p[0].name != "" {
		return v.get(p[0].name)
	}
	return p.fill(v, nil)
}

// withPlaceholder returns the text with the same placeholder for every value.
func (p pattern) withPlaceholder(text string) string {
	var out strings.Builder
	for _, each := range p {
		if out.WriteString(each.text); each.name != "" {
			out.WriteString(text)
		}
	}
	return out.String()
}
