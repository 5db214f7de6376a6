package branch

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
)

// faultWords returns the string value of each fault constant in fault.go and chain/fault.go, by the
// constant's name.
func faultWords(t *testing.T) map[string]string {
	t.Helper()
	words := map[string]string{}
	for _, path := range []string{"fault.go", "chain/fault.go"} {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		must.Do(t, err)
		ast.Inspect(file, func(n ast.Node) bool {
			if spec, ok := n.(*ast.ValueSpec); ok && len(spec.Values) == 1 {
				if value, ok := spec.Values[0].(*ast.BasicLit); ok {
					word, err := strconv.Unquote(value.Value)
					must.Do(t, err)
					words[spec.Names[0].Name] = word
				}
			}
			return true
		})
	}
	if len(words) < 90 {
		t.Fatalf("%d faults were found", len(words))
	}
	return words
}

// The string of each fault must be unique, short enough for the wire, and documented.
func TestFaultsAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../docs/spec/invalid-blocks.md")
	must.Do(t, err)
	documented := map[string]bool{}
	for _, row := range regexp.MustCompile("(?m)^\\| `([^`]*)` \\|").FindAllStringSubmatch(string(page), -1) {
		if documented[row[1]] {
			t.Errorf("%s is documented twice", row[1])
		}
		documented[row[1]] = true
	}
	names := map[string]string{}
	form := regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`)
	for name, word := range faultWords(t) {
		switch {
		case !form.MatchString(word) || len(word) > 40:
			t.Errorf("%s: %q is no word", name, word)
		case names[word] != "":
			t.Errorf("%s and %s are both %q", name, names[word], word)
		case !documented[word]:
			t.Errorf("%s: %q is not in docs/spec/invalid-blocks.md", name, word)
		}
		names[word] = name
	}
	for word := range documented {
		if names[word] == "" {
			t.Errorf("docs/spec/invalid-blocks.md has %q, which is no fault", word)
		}
	}
}

func TestFaultOfFindsFaultInWrappedErrors(t *testing.T) {
	lineage := fmt.Errorf("batch: %w: %w: of another", FaultBatchLineage, ErrForeign)
	malformed := fmt.Errorf("header: %w", FaultHeader.Of(object.ErrMalformed))
	for _, test := range []struct {
		err     error
		want    Fault
		invalid bool
	}{
		{nil, "", false},
		{errors.New("x"), "", false},
		{ErrInvalid, "", true},
		{fmt.Errorf("block: %w: height", FaultHeight), FaultHeight, true},
		{lineage, FaultBatchLineage, true},
		{malformed, FaultHeader, false},
		{FaultBody.Of(malformed), FaultHeader, false},
		{FaultBody.Of(nil), "", false},
		{errors.Join(errors.New("x"), FaultTime), FaultTime, true},
	} {
		if got := FaultOf(test.err); got != test.want || errors.Is(test.err, ErrInvalid) != test.invalid {
			t.Errorf("%v: fault %q, invalid %v", test.err, got, !test.invalid)
		}
	}
	if !errors.Is(lineage, ErrForeign) || !errors.Is(malformed, object.ErrMalformed) {
		t.Error("an error is no longer what it was")
	}
	if text := malformed.Error(); strings.Contains(text, "invalid block") {
		t.Errorf("the text is %q", text)
	}
	for domain, want := range map[key.Domain]Fault{
		key.DomainBlock: FaultSeal, key.DomainBatch: FaultBatchSeal, key.DomainOrder: FaultOrderSeal,
		key.DomainTag: FaultTagSeal, key.DomainPoolReceipt: FaultReceiptSeal,
	} {
		if got := SignatureFault(domain); got != want {
			t.Errorf("%s: %s", domain, got)
		}
	}
}

// Package chain cannot refer to the faults that are declared here, so it repeats their strings. Each of these
// strings must be a fault.
func TestExplainedFaultsExist(t *testing.T) {
	source, err := os.ReadFile("chain/explain.go")
	must.Do(t, err)
	words := slices.Collect(maps.Values(faultWords(t)))
	for _, line := range regexp.MustCompile(`(?m)^\tcase .*`).FindAllString(string(source), -1) {
		for _, word := range regexp.MustCompile(`"(.*?)"`).FindAllStringSubmatch(line, -1) {
			if !slices.Contains(words, word[1]) {
				t.Errorf("there is no fault %s", word[1])
			}
		}
	}

	damaged := FaultHash.Of(store.ErrCorrupt)
	if got := problem.Of(t.Context(), damaged).Message(damaged); got != "the remote sent damaged or incomplete data" {
		t.Errorf("data with a wrong hash is reported as %q", got)
	}
}
