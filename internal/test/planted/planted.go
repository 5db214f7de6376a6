// Package planted holds realistic bugs of the product, the mutants, by which a random test is measured.
//
// A mutant is a txtar file testdata/NAME.txt. Its comment says what a user would see, and each pair of
// sections replaces some whole lines, which must occur once in their file:
//
//	A reset loses the uncommitted changes.
//	-- ops/rewrite/reset.go --
//	if req.Hard {
//	-- becomes --
//	if req.Hard || planted() {
//
// Compiling is slow, so one build holds all mutants. In it, planted() is true if the process was started with
// that mutant's name in [Variable]. Without the variable, the build behaves like the product.
package planted

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/txtar"
)

// Variable is the environment variable that names the active mutants, with spaces between them.
const Variable = "AERGO_PLANTED"

const condition = "planted()"

// switchSource is the file that the overlay adds to each changed package.
const switchSource = `package %s

import ("os"; "slices"; "strings")

var plantedMutants = strings.Fields(os.Getenv(%q))

func isPlanted(name string) bool { return slices.Contains(plantedMutants, name) }
`

// Mutant is one planted bug.
type Mutant struct {
	Name    string
	Symptom string // what a user would see
	Edits   []Edit
}

// Edit replaces lines of a file.
type Edit struct {
	File     string // relative to the module's root, with slashes
	Old, New string
}

// List returns the mutants of the module in the folder root, sorted by name.
func List(root string) ([]Mutant, error) {
	folder := filepath.Join(root, "internal", "test", "planted", "testdata")
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}

	var mutants []Mutant
	for _, entry := range entries {
		name, ok := strings.CutSuffix(entry.Name(), ".txt")
		if !ok {
			continue
		}
		data, err := os.ReadFile(filepath.Join(folder, entry.Name()))
		if err != nil {
			return nil, err
		}
		m, err := parseMutant(name, data)
		if err != nil {
			return nil, fmt.Errorf("mutant %s: %w", name, err)
		}
		mutants = append(mutants, m)
	}
	return mutants, nil
}

func parseMutant(name string, data []byte) (Mutant, error) {
	archive := txtar.Parse(data)
	m := Mutant{Name: name, Symptom: strings.Join(strings.Fields(string(archive.Comment)), " ")}
	if m.Symptom == "" || len(archive.Files) == 0 {
		return m, errors.New("it needs a symptom and an edit")
	}

	for pair := range slices.Chunk(archive.Files, 2) {
		if len(pair) < 2 || pair[1].Name != "becomes" || !bytes.Contains(pair[1].Data, []byte(condition)) {
			return m, fmt.Errorf("%s must be followed by a section \"becomes\" that uses %s", pair[0].Name, condition)
		}
		m.Edits = append(m.Edits, Edit{File: pair[0].Name, Old: string(pair[0].Data), New: string(pair[1].Data)})
	}
	return m, nil
}

// WriteOverlay writes copies of the files that the mutants of the module in root change to folder. It returns
// the path of a file for go build -overlay. It fails if a mutant no longer applies.
func WriteOverlay(root, folder string) (string, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	folder, err = filepath.Abs(folder)
	if err != nil {
		return "", err
	}
	sources, err := patchSources(root)
	if err != nil {
		return "", err
	}

	copies := map[string]string{}
	for file, text := range sources {
		to := filepath.Join(folder, filepath.FromSlash(file))
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return "", err
		}
		if err := os.WriteFile(to, []byte(text), 0o644); err != nil {
			return "", err
		}
		copies[filepath.Join(root, filepath.FromSlash(file))] = to
	}

	data, err := json.Marshal(struct{ Replace map[string]string }{copies})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(folder, "overlay.json")
	return overlay, os.WriteFile(overlay, data, 0o644)
}

// patch is an edit of the named mutant.
type patch struct {
	Edit
	mutant string
}

// patchSources returns the texts of the changed and added files, by their paths in the module.
func patchSources(root string) (map[string]string, error) {
	mutants, err := List(root)
	if err != nil {
		return nil, err
	}
	patches := map[string][]patch{}
	for _, m := range mutants {
		for _, e := range m.Edits {
			patches[e.File] = append(patches[e.File], patch{e, m.Name})
		}
	}

	sources := map[string]string{}
	for file, list := range patches {
		data, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file)))
		if err != nil {
			return nil, fmt.Errorf("mutant %s: %w", list[0].mutant, err)
		}
		sources[file], err = applyPatches(string(data), list)
		if err != nil {
			return nil, err
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, sources[file], parser.SkipObjectResolution)
		if err != nil {
			return nil, fmt.Errorf("with its mutants: %w", err)
		}
		sources[path.Join(path.Dir(file), "planted_switch.go")] = fmt.Sprintf(switchSource, parsed.Name.Name, Variable)
	}
	return sources, nil
}

// applyPatches finds all patches in the original text, so that no mutant depends on another.
func applyPatches(text string, patches []patch) (string, error) {
	for _, p := range patches {
		n := strings.Count(text, p.Old)
		if n != 1 {
			return "", fmt.Errorf("mutant %s: %s has these lines %d times, instead of once:\n%s", p.mutant, p.File, n, p.Old)
		}
	}
	slices.SortFunc(patches, func(a, b patch) int { return cmp.Compare(strings.Index(text, a.Old), strings.Index(text, b.Old)) })

	var out strings.Builder
	done := 0
	for i, p := range patches {
		at := strings.Index(text, p.Old)
		if at < done {
			return "", fmt.Errorf("mutants %s and %s change the same lines of %s", patches[i-1].mutant, p.mutant, p.File)
		}
		out.WriteString(text[done:at])
		out.WriteString(strings.ReplaceAll(p.New, condition, fmt.Sprintf("isPlanted(%q)", p.mutant)))
		done = at + len(p.Old)
	}
	return out.String() + text[done:], nil
}
