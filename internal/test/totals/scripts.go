package totals

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

// Script is a history that is written out, so that it stays the same when the random histories change.
type Script struct {
	Name  string
	Trade Trade
	Steps []string // for PlayScript
}

// ReadScripts reads a file of histories. Each begins with a line "== NAME", whose first word names the trade.
// Its steps follow, separated by commas. Lines that begin with # are comments.
func ReadScripts(file string) ([]Script, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	parts := strings.Split("\n"+regexp.MustCompile(`(?m)^#.*`).ReplaceAllString(string(text), ""), "\n== ")
	if len(parts) == 1 || strings.TrimSpace(parts[0]) != "" {
		return nil, fmt.Errorf("%s does not begin with a history", file)
	}

	var scripts []Script
	trades := slices.Concat(Trades(), FileTrades())
	for _, part := range parts[1:] {
		name, steps, _ := strings.Cut(part, "\n")
		tradeName, _, _ := strings.Cut(name, " ")
		at := slices.IndexFunc(trades, func(t Trade) bool { return t.Name == tradeName })
		if at < 0 {
			return nil, fmt.Errorf("%s: there is no trade %q", file, tradeName)
		}
		scripts = append(scripts, Script{name, trades[at], strings.Split(strings.Join(strings.Fields(steps), " "), ", ")})
	}
	return scripts, nil
}
