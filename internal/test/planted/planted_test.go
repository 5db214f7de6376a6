package planted

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

const moduleRoot = "../../.."

// TestEveryMutantApplies fails when the lines of a mutant have changed. Plant the same bug in the new code.
func TestEveryMutantApplies(t *testing.T) {
	file, err := WriteOverlay(moduleRoot, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	var overlay struct{ Replace map[string]string }
	if err := json.Unmarshal(readFile(t, file), &overlay); err != nil {
		t.Fatal(err)
	}
	var patched strings.Builder
	for _, to := range overlay.Replace {
		patched.Write(readFile(t, to))
	}

	mutants, err := List(moduleRoot)
	if err != nil || len(mutants) == 0 {
		t.Fatalf("found %d mutants: %v", len(mutants), err)
	}
	for _, m := range mutants {
		if !strings.Contains(patched.String(), `isPlanted("`+m.Name+`")`) {
			t.Errorf("the overlay lacks %s", m.Name)
		}
	}
}

func readFile(t *testing.T, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestMalformedMutantsAreRefused(t *testing.T) {
	for name, text := range map[string]string{
		"no symptom":     "-- a.go --\nx\n-- becomes --\nplanted()\n",
		"no edit":        "Wrong.\n",
		"half a pair":    "Wrong.\n-- a.go --\nx\n",
		"two files":      "Wrong.\n-- a.go --\nx\n-- b.go --\nplanted()\n",
		"always planted": "Wrong.\n-- a.go --\nx\n-- becomes --\ny\n",
	} {
		if _, err := parseMutant(name, []byte(text)); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func TestUnclearPatchesAreRefused(t *testing.T) {
	for name, patches := range map[string][]patch{
		"missing":     {{Edit: Edit{Old: "d\n"}}},
		"repeated":    {{Edit: Edit{Old: "a\n"}}},
		"overlapping": {{Edit: Edit{Old: "b\nc\n"}}, {Edit: Edit{Old: "c\n"}}},
	} {
		if _, err := applyPatches("a\nb\nc\na\n", patches); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}
