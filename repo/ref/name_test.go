package ref

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestParseNameAcceptsValidNamesAndNamesBrokenRule(t *testing.T) {
	good := []string{"a", "master", "Straße", "日本語", "feature-1", "v1.0", "a.b", "_x", "+", "=", "a,b;c", "$x", "%41", "x.locked",
		"lock", "head", "Head", "HEADS", "cafe", "deadbeef", strings.Repeat("a", 63), strings.Repeat("a", 65), strings.Repeat("g", 64),
		strings.Repeat("x", 100), strings.Repeat("é", 50), "#1", "!", "(a)", "e\u0301", "👍",
		"feature/x", "a/b/c", "a/-b", "HEAD/x", "x/HEAD", "a/lock"}
	bad := map[string]string{
		"":                       "empty",
		strings.Repeat("x", 101): "longer than 100 bytes",
		strings.Repeat("é", 51):  "longer than 100 bytes",
		"a\xff":                  "UTF-8",
		"-a":                     "begin",
		".a":                     "begin",
		".":                      "begin",
		"..":                     "begin",
		"a.":                     "end in",
		"a.lock":                 "end in",
		"a..b":                   `".."`,
		"HEAD":                   "HEAD",
		strings.Repeat("a1", 32): "hash",
		strings.Repeat("A1", 32): "hash",
		"a b":                    "space",
		"a\tb":                   "space",
		"a\nb":                   "space",
		"a\u00a0b":               "space",
		"a\u2028b":               "space",
		"a\x00":                  "control",
		"a\x1b[31m":              "control",
		"a\x7f":                  "control",
		"a\u009fb":               "control",
		"a\u202eb":               "control",
		"/":                      "slashes",
		"/a":                     "slashes",
		"a/":                     "slashes",
		"a//b":                   "slashes",
		"a/.b":                   "part",
		"a./b":                   "part",
		"a.lock/b":               "part",
		"a/..":                   "end in",
		"a/../b":                 `".."`,
	}
	for _, c := range `\:~^?*[]{}@"'<>|` {
		bad["a"+string(c)+"b"] = fmt.Sprintf("%q", c)
	}
	for _, s := range good {
		if n, err := ParseName(s); err != nil || string(n) != s {
			t.Errorf("%q is refused: %v", s, err)
		}
	}
	for s, rule := range bad {
		_, err := ParseName(s)
		var nameErr *NameError
		if !errors.As(err, &nameErr) || !errors.Is(err, ErrBadName) || nameErr.Name != s {
			t.Errorf("%q: error is %v", s, err)
			continue
		}
		if !strings.Contains(nameErr.Rule, rule) {
			t.Errorf("%q: the rule is %q, want %q", s, nameErr.Rule, rule)
		}
		if strings.ContainsFunc(err.Error(), func(r rune) bool { return r < ' ' }) || !utf8.ValidString(err.Error()) {
			t.Errorf("%q: the message is not printable: %q", s, err)
		}
	}
}

// Each name maps to a file name of its own, without slashes, so that the refs a and a/b can coexist.
func TestFilesOfNames(t *testing.T) {
	for name, want := range map[Name]string{"master": "master", "feature/x": "feature~x", "a/b/c": "a~b~c"} {
		got, err := OfFile(name.File())
		if name.File() != want || err != nil || got != name {
			t.Errorf("%s has the file %s, which belongs to %q, %v", name, name.File(), got, err)
		}
	}
	for _, file := range []string{"a/b", "~a", "a~~b", ".new-1", ""} {
		if name, err := OfFile(file); !errors.Is(err, ErrBadName) {
			t.Errorf("%q belongs to %q", file, name)
		}
	}
	if err := Name("a/b").CheckPart(); !errors.Is(err, ErrBadName) {
		t.Errorf("a part has a slash: %v", err)
	}
}

// The file of a valid name stays inside its folder for every kind of ref, and never collides with the store's
// own files.
func FuzzName(f *testing.F) {
	for _, s := range []string{"master", "..", "a/../b", ".new-0", "a\\b", "C:", "HEAD", "x.lock", "日本", "\u202e", "~"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		n, err := ParseName(s)
		if err != nil {
			if !errors.Is(err, ErrBadName) || n != "" {
				t.Fatalf("%q: %q, %v", s, n, err)
			}
			return
		}
		paths := map[string]string{
			Branch{Name: n}.path():                    branchesFolder,
			Tag{Name: n}.path():                       tagsFolder,
			RemoteBranch{Remote: "r", Name: n}.path(): remotesFolder + "/r",
		}
		if n.CheckPart() == nil {
			paths[RemoteBranch{Remote: n, Name: "b"}.path()] = remotesFolder + "/" + s
		}
		for path, folder := range paths {
			clean := filepath.ToSlash(filepath.Join("/base", path))
			if clean != "/base/"+path || folderOf(path) != folder {
				t.Fatalf("%q leaves its folder: %s", s, clean)
			}
		}
		file := n.File()
		if back, err := OfFile(file); err != nil || back != n {
			t.Fatalf("%q has the file %q, which belongs to %q, %v", s, file, back, err)
		}
		if !filepath.IsLocal(s) || !filepath.IsLocal(file) || filepath.Base(file) != file ||
			strings.HasPrefix(file, tempPrefix) || s == headFile {
			t.Fatalf("%q is no plain file name", s)
		}
	})
}
