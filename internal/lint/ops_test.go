package lint

import (
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// readOpsTiers returns the tier of each package in the first table of ops/README.md, counted from the top.
func readOpsTiers(t *testing.T) map[string]int {
	enterRoot(t)
	page, err := os.ReadFile("ops/README.md")
	if err != nil {
		t.Fatal(err)
	}
	tiers := map[string]int{}
	table := regexp.MustCompile(`(?m)(^\|.*\n)+`).Find(page)
	for i, row := range strings.Split(string(table), "\n") {
		for _, name := range regexp.MustCompile("`(\\w+)`").FindAllStringSubmatch(row, -1) {
			tiers[name[1]] = i
		}
	}
	return tiers
}

func TestOpsImportOnlyLowerTiers(t *testing.T) {
	tiers := readOpsTiers(t)
	for _, s := range sources(t) {
		if !isIn(s.folder(), "ops") || s.isTest() {
			continue
		}
		own, isListed := tiers[strings.Split(s.path, "/")[1]]
		if !isListed {
			t.Errorf("%s is in no tier of ops/README.md", s.path)
		}
		for _, spec := range s.file.Imports {
			path, _ := strconv.Unquote(spec.Path.Value) // the parser has validated the literal
			if isIn(path, "aergo/ops") && tiers[strings.Split(path, "/")[2]] < own {
				t.Errorf("%s imports %s, which is in a higher tier", s.path, path)
			}
		}
	}
}
