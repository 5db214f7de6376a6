package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
)

// answer is the result of one command of a story, as cmd/aergo/record_test.go writes it.
type answer struct {
	Line   int      `json:"line"`
	Args   []string `json:"args"`
	Exit   int      `json:"exit"`
	Stdout string   `json:"stdout"`
	Stderr string   `json:"stderr"`
	IsRacy bool     `json:"is_racy"` // other processes were running
}

// readAnswers reads the record of a story. A story that has not begun has none.
func readAnswers(name string) (all []answer, _ error) {
	file, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()

	for in := json.NewDecoder(file); ; {
		var a answer
		err := in.Decode(&a)
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		all = append(all, a)
	}
}

// command returns the name of the command, after any global options.
func (a *answer) command() string {
	for i := 0; i < len(a.Args); i++ {
		switch arg := a.Args[i]; {
		case arg == "-C":
			i++
		case arg != "" && !strings.HasPrefix(arg, "-") && !strings.ContainsAny(arg, " \t"):
			return arg
		}
	}
	return "aergo"
}

// values returns the JSON objects and arrays of the standard output, and then the error, if any. Text gives
// none.
func (a *answer) values() []any {
	values := decodeAll(a.Stdout)
	for line := range strings.Lines(a.Stderr) {
		if strings.HasPrefix(line, `{"error":`) {
			values = append(values, decodeAll(line)...)
		}
	}
	return values
}

func decodeAll(text string) (values []any) {
	if !strings.HasPrefix(text, "{") && !strings.HasPrefix(text, "[") {
		return nil
	}
	in := json.NewDecoder(strings.NewReader(text))
	in.UseNumber()
	for in.More() {
		var v any
		if err := in.Decode(&v); err != nil {
			return nil
		}
		values = append(values, v)
	}
	return values
}

func countJSON(all []answer) (n int) {
	for i := range all {
		if len(all[i].values()) > 0 {
			n++
		}
	}
	return n
}
