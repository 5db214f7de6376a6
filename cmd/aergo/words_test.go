package main

import (
	"regexp"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

// Daily work needs none of the engine's words, so the commands that aergo --help lists print none. Every
// story checks that for each such command that it runs.

var engineWord = regexp.MustCompile(`(?:^|[^\w-])(blocks?|batch(?:es)?|transactions?|height|producer|state|excluded|lineage|Directory|` +
	`layout|aergo-files|field-changed|kept-ours|TX)(?:$|[^\w-])`)

func frontCommands() []string {
	return strings.Fields("init clone add put sql commit undo status diff log ls web branch checkout merge conflicts resolve pull push sync")
}

// checkWords fails a story if a front command prints an engine's word that the user has not typed.
func checkWords(ts *testscript.TestScript, args []string, out, errs []byte) {
	for len(args) > 2 && args[0] == "-C" {
		args = args[2:]
	}
	isOfLedgers := strings.HasPrefix(ts.Name(), "links") || ts.Name() == "witness" // other ledgers do have blocks
	if len(args) == 0 || !slices.Contains(frontCommands(), args[0]) || slices.Contains(args, "--json") || isOfLedgers {
		return
	}

	text, typed := string(errs), strings.Join(args, " ")
	switch {
	case args[0] == "undo", slices.Contains(args, "--print"): // they repeat what the user has typed, and a file
	case args[0] == "sql":
		typed += " transaction" // SQL's own word
	default:
		text += string(out)
	}
	for _, match := range engineWord.FindAllStringSubmatch(text, -1) {
		if !strings.Contains(typed, match[1]) {
			ts.Fatalf("aergo %s prints the word %q:\n%s", args[0], match[1], text)
		}
	}
}
