// Package callform prepares a contract for display: forms for its functions, the calls that filled forms
// make, and its events, newest first. It does not know the caller, and signs and changes nothing.
package callform

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf16"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/shape"
	"aergo/repo/words"
	"aergo/server/gateway/htmlform"
	"aergo/table"
	"aergo/table/value"
)

// Form is a contract function together with the text entered for each parameter.
type Form struct {
	shape.Function
	Contract string
	Inputs   []Input
	MayCall  bool // the form can sign the call, and not only try it
}

// Input is a parameter in a form.
type Input struct {
	shape.TypedName
	Text string
}

// ErrArguments is returned if a posted form does not have exactly one text for each parameter.
var ErrArguments = hint.With(errors.New("the form is incomplete"), "fill in the marked fields, and send it again")

// NewForm returns the empty form of a function.
func NewForm(contract string, f shape.Function) Form {
	inputs := lists.Map(f.Parameters, func(p shape.TypedName) Input { return Input{TypedName: p} })
	return Form{Function: f, Contract: contract, Inputs: inputs}
}

// Help returns a hint on the syntax of the parameter's type, or "" if the type needs none.
func (in Input) Help() string {
	return map[string]string{
		"list": `as JSON: [1, "a"]`, "bytes": "in lower-case hexadecimal digits", "file": "HASH/SIZE of a stored one",
	}[in.Type]
}

// Fill stores the posted texts in the form, and parses them into a call. An empty input and the word "null"
// mean NULL, except for a parameter of type text.
func (f *Form) Fill(texts []string) (table.Call, error) {
	call := table.Call{Contract: f.Contract, Function: f.Name, Digest: f.Digest}
	if len(texts) != len(f.Inputs) {
		return call, ErrArguments
	}
	for i, text := range texts {
		f.Inputs[i].Text = htmlform.PostedText(text)
	}

	for _, in := range f.Inputs {
		arg, err := in.value()
		if err != nil {
			return call, fmt.Errorf("%s: %w", in.Name, err)
		}
		call.Args = append(call.Args, arg)
	}
	return call, nil
}

func (in Input) value() ([]byte, error) {
	typ, err := value.ParseType(in.Type)
	if err != nil {
		return nil, err
	}
	if typ != value.TypeText && (in.Text == "" || in.Text == "null") {
		return value.AppendNull(nil), nil
	}
	return value.ParsePlain(nil, typ, []byte(in.Text))
}

// Line formats a call as a JSON line for aergo apply and aergo submit. Characters that a page would not show
// are escaped.
func Line(c table.Call) string {
	args := lists.Map(c.Args, shape.Value)
	text, _ := json.Marshal(struct { // cannot fail on strings and valid JSON
		Call   string            `json:"call"`
		Digest string            `json:"digest"`
		Args   []json.RawMessage `json:"args"`
	}{c.Contract + "." + c.Function, c.Digest, args})

	var line strings.Builder
	for _, r := range string(text) {
		if words.Clean(string(r)) == string(r) {
			line.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&line, `\u%04x`, unit)
		}
	}
	return line.String()
}

// Command returns the shell command that makes a call. It returns "" if the call contains characters that a
// page cannot show unchanged.
func Command(c table.Call) string {
	parts, separator := []string{c.Contract + "." + c.Function}, ""
	for _, arg := range c.Args {
		parts = append(parts, string(value.AppendPlain(nil, arg)))
	}

	bare := regexp.MustCompile(`^[\pL\pN_./:%+,-]+$`)
	for i, part := range parts {
		if words.Clean(part) != part {
			return ""
		}
		if strings.HasPrefix(part, "-") {
			separator = "-- "
		}
		if !bare.MatchString(part) {
			parts[i] = "'" + strings.ReplaceAll(part, "'", `'\''`) + "'"
		}
	}
	return "aergo call " + separator + strings.Join(parts, " ")
}
