package admin

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

func loadText(t *testing.T, text string) (*FoundingFile, error) {
	t.Helper()
	folder := t.TempDir()
	must.Do(t, os.WriteFile(filepath.Join(folder, "ledger.toml"), []byte(text), 0o600))
	must.Do(t, os.WriteFile(filepath.Join(folder, "one.sql"), []byte("one"), 0o600))
	return LoadFoundingFile(folder, "ledger.toml", func(string) string { return "" })
}

func repeated(format string, n int) string {
	var all strings.Builder
	for i := range n {
		fmt.Fprintf(&all, format, i)
	}
	return all.String()
}

func TestInvalidFoundingFilesAreRejectedWithAReason(t *testing.T) {
	const one = "[[contract]]\nname = 'one'\nfile = 'one.sql'\n"
	const call = "[[call]]\nfunction = 'one.f'\nargs = "
	const someKey = "123872ba716cc695b6b6e483190bec7a539fb846d9093bb34adb63bf58e66a15"
	for _, test := range []struct{ text, says string }{
		{" \n", "it is empty"},
		{strings.Repeat("#", directory.MaxFoundingFileBytes+1), "more than 32768 bytes"},
		{"# \xff", "UTF-8"},
		{"seats =", "toml:"},
		{"seats = 1.5", "is not a text, a whole number"},
		{"seats = 0", "seats"},
		{"engine = 'steam'", "steam"},
		{"Volumes = ['a']", "is not a text"},
		{"[limit]\ncall_steps = 1", `unknown section "limit"`},
		{one + "seats = 4", "unknown key contract.seats"},
		{"directory_interval_millis = -1", "must be 0 to"},
		{"directory_interval_millis = 3_600_001", "must be 0 to"},
		{"volumes = ['a', './a']", "listed twice"},
		{"volumes = ['']", "is empty"},
		{"[limits]\nrows = 1", "the limits are"},
		{"[limits]\ncall_steps = 0", "each above 0"},
		{"[grants]\nanyone = 'all'", "the permissions are"},
		{"[grants]\nben = 'read'", "grants only to"},
		{"[members]\nben = { key = 'abc' }", "no valid key"},
		{"[members]\n'a b' = { key = '" + someKey + "' }", "members.a b: "},
		{"[members]\nben = { key = '" + someKey + "', roles = ['a b'] }", "members.ben: "},
		{"[members]\n" + repeated("m%d = { key = '"+someKey+"' }\n", 2), "the same key"},
		{"[header]\na = { value = '' }", "needs a name and a value"},
		{"[header]\na = { value = \"\\n\" }", "printable"},
		{"[header]\n" + repeated("f%d = { value = 'x' }\n", directory.MaxHeaderFields+1), "17 header fields"},
		{repeated("[[contract]]\nname = 'c%d'\ntemplate = 'token'\n", directory.MaxFoundingContracts+1), "33 contracts"},
		{"[[contract]]\ntemplate = 'token'", "needs a name"},
		{one + one, "two contracts"},
		{one + "template = 'token'", "either a template or a file"},
		{one + "hash = 'abc'", "64 hexadecimal digits"},
		{one + "hash = '" + object.Sum(nil).String() + "'", "has the hash " + object.Sum([]byte("one")).String()},
		{"[[contract]]\nname = 'a'\ntemplate = 'nothing'", "no template"},
		{"[[call]]\nfunction = 'f'", "CONTRACT.FUNCTION"},
		{call + "['$ownr']", "write $$"},
		{call + "[1.5]", "argument 1.5"},
		{call + "[['$owner']]", "without placeholders"},
	} {
		if _, err := loadText(t, test.text); !errors.Is(err, ErrInvalidFounding) || !strings.Contains(err.Error(), test.says) {
			t.Errorf("%.60q: %v, want %q", test.text, err, test.says)
		}
	}
}

func TestTokensAreMintedBeforeCalls(t *testing.T) {
	f, err := loadText(t, "[[call]]\nfunction = 'a.f'\nargs = [true, ['<', 2]]\n[tokens.coin]\nben = 2\nada = 1\n")
	must.Do(t, err)
	var got []string
	for _, c := range f.calls {
		got = append(got, c.String())
	}
	if want := []string{"coin.mint ada 1", "coin.mint ben 2", `a.f true ["<",2]`}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
