package main

import (
	"os"
	"slices"
	"testing"
	"testing/fstest"
)

func TestLongTierIsFoundInTheSource(t *testing.T) {
	files := fstest.MapFS{}
	for name, source := range map[string]string{
		"a/a_test.go": `package a
			var count = tier.Flag("count", 9, "")
			func play(t *T) { tier.Rounds(t, 9) }
			func TestMain(m *M) { tier.NotShort(TestDirect) }
			func TestDirect(t *T) { tier.Stride(t) }
			func TestThroughAHelper(t *T) { play(t) }
			func TestThroughAFlag(t *T) { count.For(t) }
			func TestLongValues(t *T) {}`,
		"a/long_test.go":       "//go:build long\npackage a\nfunc TestLongSoak(t *T) {}\nfunc TestMoreRounds(t *T) { play(t) }",
		"a/browser_test.go":    "//go:build browser\npackage a\nfunc TestBrowser(t *T) { play(t) }",
		"a/testdata/x_test.go": "not Go",
		"b/b_test.go":          "package b\nfunc TestFixed(t *T) { play(t) }",
	} {
		files[name] = &fstest.MapFile{Data: []byte(source)}
	}
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}

	for mode, tests := range map[string]string{
		"all":            "TestDirect|TestLongSoak|TestThroughAFlag|TestThroughAHelper",
		"without-rounds": "TestDirect|TestLongSoak",
	} {
		got, err := longArgs(".", longModes[mode])
		want := []string{"-tags", "long", "-run", "^(" + tests + ")$", "./a"}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v\nwant %q", mode, got, err, want)
		}
	}

	got, err := longArgs(".", selection{callees: []string{"tier.Stride"}})
	if want := []string{"-run", "^(TestDirect)$", "./a"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("without the long tests: got %q, %v\nwant %q", got, err, want)
	}
}
