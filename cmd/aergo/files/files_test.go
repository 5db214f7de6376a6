package files

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/internal/test/terminal"
	"aergo/ops/filetable"
	"aergo/repo/object"
)

// fakeAPI serves a stored file for each of paths. The content of each file is its own path.
type fakeAPI struct {
	terminal.API
	paths []string
}

func (d fakeAPI) ListFiles(_ context.Context, _ filetable.ListRequest, fn func(filetable.File) error) error {
	for _, path := range d.paths {
		ref, err := object.CutFile(strings.NewReader(path), nil)
		if err == nil {
			err = fn(filetable.File{Path: path, SizeBytes: uint64(len(path)), Hash: ref.Hash, Type: "text/plain", Here: true})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (d fakeAPI) ReadFile(_ context.Context, req filetable.ReadRequest, fn func([]byte) error) error {
	at := slices.IndexFunc(d.paths, func(path string) bool {
		ref, _ := object.CutFile(strings.NewReader(path), nil)
		return ref.Hash == req.Hash
	})
	return fn([]byte(d.paths[at]))
}

func newTerminal(t *testing.T, paths ...string) *terminal.Terminal {
	return terminal.New(t, fakeAPI{paths: paths}, func(a *cli.App) []*cobra.Command { return []*cobra.Command{New(a).File()} })
}

// wantContent checks the content of a file in the terminal's folder. An empty want means that the file must
// be missing or empty.
func wantContent(t *testing.T, m *terminal.Terminal, name, want string) {
	t.Helper()
	if got, _ := os.ReadFile(m.Path(name)); string(got) != want {
		t.Errorf("%s holds %q, want %q", name, got, want)
	}
}

func TestFileCommandsRefuseBadUsage(t *testing.T) {
	m := newTerminal(t, "a", "b")
	m.Write("one", "1")
	m.Refuses(map[string]string{
		"file put -":            "needs a file name",
		"file put - --to dir/":  "needs a file name",
		"file put one --mirror": "--mirror needs exactly one folder",
		"file get . --to -":     "only one file can go to standard output",
		"file gte":              "did you mean aergo file get?",
	})
}

func TestLsListsFilesOrSaysThereAreNone(t *testing.T) {
	newTerminal(t, "p/a").Prints("BYTES  TYPE        PATH\n    3  text/plain  p/a\n", "file ls")
	newTerminal(t, "p/a").Ends(problem.ExitDone, `"here":true}`, "file ls --json")
	newTerminal(t).Ends(problem.ExitDone, "no files yet", "file ls")
}

func TestGetPlacesFiles(t *testing.T) {
	for line, name := range map[string]string{
		"file get p/a":           "p/a",
		"file get p/a --to b":    "b",
		"file get p/a --to out/": "out/a",
		"file get p --to out":    "out/a",
	} {
		m := newTerminal(t, "p/a")
		m.Prints("Wrote 1 file, 3 bytes\n", line)
		wantContent(t, m, name, "p/a")
		m.Prints("1 file is already up to date\n", line)
	}
	newTerminal(t, "p/a").Prints("p/a", "file get p/a --to -")
}

func TestGetWritesNothingIfAFileDiffers(t *testing.T) {
	m := newTerminal(t, "a", "b")
	m.Write("b", "x")
	m.Ends(problem.ExitNo, "--force", "file get .")
	wantContent(t, m, "a", "")
	wantContent(t, m, "b", "x")

	m.Prints("Wrote 2 files, 2 bytes\n", "file get . --force")
	wantContent(t, m, "b", "b")
}

func TestGetStaysInItsFolder(t *testing.T) {
	m := newTerminal(t, "../a")
	m.Ends(problem.ExitUsage, "not a valid file name", "file get . --to out")
	wantContent(t, m, "a", "")
}

func TestPutNamesFiles(t *testing.T) {
	m := newTerminal(t)
	m.Write("p/a", "1")
	m.Write("b", "2")
	a := New(&cli.App{Folder: m.Folder})
	for _, c := range []struct{ typed, to, want string }{
		{"p/a", "", "p/a"}, {"p/a", "x", "x"}, {"p/a", "x/", "x/a"}, {"p", "x/", "x"}, {"p/a b", "x", "x/a x/b"}, {".", "", ""},
	} {
		sources, err := a.listSources(strings.Fields(c.typed), putOptions{to: c.to})
		must.Do(t, err)
		var got []string
		for _, s := range sources {
			got = append(got, s.to)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s --to %q is stored as %q, want %q", c.typed, c.to, got, c.want)
		}
	}
}
