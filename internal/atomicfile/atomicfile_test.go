package atomicfile_test

import (
	"errors"
	"os"
	"testing"

	"aergo/internal/atomicfile"
	"aergo/internal/test/must"
)

func TestTheTemporaryFileIsRenamedOrRemoved(t *testing.T) {
	errWrite := errors.New("write failed")
	for _, c := range []struct {
		name, target      string
		writeErr, wantErr error
		want              string // content of the target afterwards; empty if there is none
	}{
		{name: "replace", target: "taken", want: "new"},
		{name: "failed write", target: "taken", writeErr: errWrite, wantErr: errWrite, want: "old"},
		{name: "failed rename", target: "missing/file", wantErr: os.ErrNotExist},
	} {
		t.Run(c.name, func(t *testing.T) {
			root, err := os.OpenRoot(t.TempDir())
			must.Do(t, err)
			defer root.Close()
			must.Do(t, root.WriteFile("taken", []byte("old"), 0o644))
			must.Do(t, root.WriteFile("temp", []byte("new"), 0o644))

			err = atomicfile.Commit(root, "temp", c.target, c.writeErr)
			if !errors.Is(err, c.wantErr) {
				t.Errorf("got %v, want %v", err, c.wantErr)
			}
			if got, _ := root.ReadFile(c.target); string(got) != c.want {
				t.Errorf("the target holds %q, want %q", got, c.want)
			}
			if _, err := root.Lstat("temp"); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("the temporary file is left: %v", err)
			}
		})
	}
}
