package ref

import (
	"errors"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/test/must"
	"aergo/repo/object"
)

func TestStrayFilesAreSkippedAndDamageIsNot(t *testing.T) {
	h := object.Sum([]byte("block"))
	branch := Branch{Name: "v1.0", ID: h, Root: h, Head: h}
	good := string(encode(branch))
	for _, c := range []struct {
		file, text string
		isDamage   bool
	}{
		{"branches/desktop.ini", "[.ShellClassInfo]\r\n", false},
		{"branches/empty.tmp", "", false},
		{"branches/Icon\r", "", false},
		{"branches/v1 (conflicted copy).0", good, false},
		{"branches/v1.sync-conflict-20260302-093612-ABCDEFG.0", good, false},
		{"branches/v1.0-LAPTOP", good, false},
		{"remotes/desktop.ini", "x", false},
		{"branches/other-name", good, true},
		{"branches/release.old", "", true},
		{"branches/release.old", "\x00\x00", true},
		{"branches/release.old", good[:20], true},
		{"branches/release.old", good[:3], true},
		{"branches/release.old", good[5:], true},
		{"branches/v2.0", "x", true},
	} {
		fs := memfs.New()
		s := NewStore(fs)
		must.Do(t, s.SetBranch(t.Context(), Branch{}, branch))
		writeFile(t, fs, c.file, c.text)

		list, err := s.Branches(t.Context())
		if len(list) != 1 || errors.Is(err, ErrDamaged) != c.isDamage {
			t.Errorf("%q with %q: %v, %v", c.file, c.text, list, err)
		}
		if remotes, err := s.Remotes(t.Context()); len(remotes) > 0 || err != nil {
			t.Errorf("%q: remotes are %v, %v", c.file, remotes, err)
		}
	}
}
