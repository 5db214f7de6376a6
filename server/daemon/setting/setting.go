// Package setting reads a daemon's settings from options, environment variables and a file.
//
// It defines no settings and checks only their types: the daemon and each of its services list their own.
package setting

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"aergo/internal/lists"
	"aergo/internal/problem"
)

// ErrBad means that a setting is unknown or invalid.
var ErrBad = problem.Usagef("run aergo daemon --help to see the settings, or add --show-config to see where each comes from", "invalid setting")

// Invalidf returns an error that wraps ErrBad and explains why the named setting is invalid.
func Invalidf(name, format string, args ...any) error {
	return fmt.Errorf("%s: %w: %s", name, ErrBad, fmt.Sprintf(format, args...))
}

// Setting is one setting. Its value is printed, and visible to other users of the machine, so a secret is
// given as the path of a file that holds it.
type Setting struct {
	Name   string // such as "stop_wait", for AERGO_DAEMON_STOP_WAIT and --stop-wait
	Help   string // help text, with the value's name in backquotes
	Into   any    // points to a string, []string, bool, int, int64 or time.Duration, which holds the default
	IsPath bool   // the string names a file; the command line makes it absolute

	From string // set by Load: "default", "file", "environment" or "option"
}

// Option returns the name of a setting on the command line, without dashes.
func (s Setting) Option() string { return strings.ReplaceAll(s.Name, "_", "-") }

// Variable returns the name of a setting in the environment.
func (s Setting) Variable() string { return "AERGO_DAEMON_" + strings.ToUpper(s.Name) }

// IsSwitch reports whether the setting is a boolean.
func (s Setting) IsSwitch() bool { _, ok := s.Into.(*bool); return ok }

// Value returns the current value as a string, []string, bool, int or int64. A duration is returned as a
// string.
func (s Setting) Value() any {
	switch v := s.Into.(type) {
	case *string:
		return *v
	case *[]string:
		return append([]string{}, *v...)
	case *bool:
		return *v
	case *int:
		return *v
	case *int64:
		return *v
	case *time.Duration:
		return v.String()
	}
	return nil
}

// String returns the value in the syntax of the settings file.
func (s Setting) String() string {
	switch v := s.Value().(type) {
	case string:
		return strconv.Quote(v)
	case []string:
		return "[" + strings.Join(lists.Map(v, strconv.Quote), ", ") + "]"
	default:
		return fmt.Sprint(v)
	}
}

// set parses and stores values given as text. Unless the setting is a list, only the last value counts.
func (s Setting) set(typed ...string) error {
	last := ""
	if len(typed) > 0 {
		last = typed[len(typed)-1]
	}
	var err error
	switch v := s.Into.(type) {
	case *string:
		*v = last
	case *[]string:
		*v = slices.Clone(typed)
	case *bool:
		*v, err = strconv.ParseBool(last)
	case *int:
		*v, err = strconv.Atoi(last)
	case *int64:
		*v, err = strconv.ParseInt(last, 10, 64)
	case *time.Duration:
		*v, err = time.ParseDuration(last)
	}
	if err != nil {
		return fmt.Errorf("%s: %w: %q is not a valid value; expected %s", s.Name, ErrBad, last, s.expected())
	}
	return nil
}

// expected describes the values that the setting accepts.
func (s Setting) expected() string {
	switch s.Into.(type) {
	case *[]string:
		return `a list of strings, such as ["a", "b"]`
	case *bool:
		return "true or false"
	case *int, *int64:
		return "a whole number"
	case *time.Duration:
		return `a duration, such as "30s" or "5m"`
	}
	return "a string in quotes"
}

// Sources are where settings come from. Later fields override earlier ones.
type Sources struct {
	File        string // the TOML text of the settings file
	FileName    string // the file's name, for error messages
	Environment func(name string) string
	Options     map[string][]string // keyed by Setting.Option
}

// Load sets each setting's value. Options override the environment, which overrides the file. A name in the
// file that is not in all is an error. The error wraps ErrBad.
func Load(all []Setting, from Sources) error {
	inFile := map[string]any{}
	if _, err := toml.Decode(from.File, &inFile); err != nil {
		return fmt.Errorf("%s: %w: %w", from.FileName, ErrBad, err)
	}
	for i := range all {
		each := &all[i]
		each.From = "default"
		if v, ok := inFile[each.Name]; ok {
			delete(inFile, each.Name)
			typed, ok := each.formatFileValue(v)
			if !ok {
				return fmt.Errorf("%s: %s: %w: the value has the wrong type; expected %s",
					from.FileName, each.Name, ErrBad, each.expected())
			}
			if err := each.set(typed...); err != nil {
				return fmt.Errorf("%s: %w", from.FileName, err)
			}
			each.From = "file"
		}
		if v := from.Environment(each.Variable()); v != "" {
			if err := each.set(each.split(v)...); err != nil {
				return fmt.Errorf("%s: %w", each.Variable(), err)
			}
			each.From = "environment"
		}
		if v, ok := from.Options[each.Option()]; ok {
			if err := each.set(v...); err != nil {
				return fmt.Errorf("--%s: %w", each.Option(), err)
			}
			each.From = "option"
		}
	}
	for name := range inFile {
		return fmt.Errorf("%s: %w: unknown name %q", from.FileName, ErrBad, name)
	}
	return nil
}

// split splits the value of an environment variable at commas, if the setting is a list.
func (s Setting) split(v string) []string {
	if _, ok := s.Into.(*[]string); ok {
		return strings.Split(v, ",")
	}
	return []string{v}
}

// formatFileValue converts a value from the file to its command-line form, and reports whether it has the
// right type.
func (s Setting) formatFileValue(v any) ([]string, bool) {
	switch s.Into.(type) {
	case *string, *time.Duration:
		text, ok := v.(string)
		return []string{text}, ok
	case *bool:
		b, ok := v.(bool)
		return []string{strconv.FormatBool(b)}, ok
	case *int, *int64:
		n, ok := v.(int64)
		return []string{strconv.FormatInt(n, 10)}, ok
	case *[]string:
		list, ok := v.([]any)
		typed := []string{}
		for _, x := range list {
			text, isText := x.(string)
			ok = ok && isText
			typed = append(typed, text)
		}
		return typed, ok
	}
	return nil, false
}

// MatchesAny reports whether a name matches one of a setting's patterns, as of path.Match. A malformed
// pattern matches nothing.
func MatchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name)
		return matches
	})
}
