//go:build linux || darwin

package worktree_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/repo/local"
	"aergo/worktree"
)

func TestStatusTrustsAStampOnlyAfterItsTick(t *testing.T) {
	tests := map[string]struct {
		diskClock  time.Duration // ahead of ours
		isTickOver bool          // by our clock
		isCopied   bool          // as by cp -p, so that only the change time moves
		wantEdited bool
	}{
		"the disk's clock is right":  {wantEdited: true},
		"the disk's clock is behind": {diskClock: -time.Hour, wantEdited: true},
		"the disk's clock is ahead":  {diskClock: time.Hour, isTickOver: true, wantEdited: true},
		"the tick is over":           {diskClock: -time.Hour, isTickOver: true},
		"a copy keeps the stamp":     {diskClock: -time.Hour, isTickOver: true, isCopied: true, wantEdited: true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := &clone{t: t, folder: t.TempDir()}
			var err error
			c.api, err = local.Init(t.Context(), c.folder, local.User{Home: t.TempDir(), Identity: "ada"})
			must.Do(t, err)
			defer c.api.Close()

			path, tick := filepath.Join(c.folder, file), time.Now().Add(test.diskClock)
			save := func(left string) {
				text := "id,left,note\n"
				for i := range 110 { // large enough for Status to save what it learns
					text += fmt.Sprintf("k%d,%s,%s\n", i, left, strings.Repeat("x", 10_000))
				}
				must.Do(t, os.WriteFile(path, []byte(text), 0o644))
				must.Do(t, os.Chtimes(path, time.Time{}, tick))
			}
			isEdited := func(isTickOver bool) bool {
				var edited []worktree.FileStatus
				must.Do(t, c.tree(func(w *worktree.Tree) (err error) {
					if isTickOver {
						w.PassTick(file)
					}
					if !test.isCopied {
						w.HideChangeTime(file)
					}
					edited, err = w.Status(t.Context())
					return err
				}))
				return len(edited) > 0
			}

			save("95")
			c.stageEdits()
			if test.isTickOver && isEdited(true) {
				t.Fatal("the staged file counts as edited")
			}
			must.Become(t, "the change time moves", func() (hasMoved bool) {
				save("93")
				must.Do(t, c.tree(func(w *worktree.Tree) error {
					hasMoved = w.HasNewChangeTime(file)
					return nil
				}))
				return hasMoved
			})
			if got := isEdited(false); got != test.wantEdited {
				t.Errorf("a second save with the same stamp is seen: %t, want %t", got, test.wantEdited)
			}
		})
	}
}
