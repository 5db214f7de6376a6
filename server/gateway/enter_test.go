package gateway

import (
	"io/fs"
	"os"
	"regexp"
	"testing"

	"aergo/internal/test/must"
)

// Enter in a field presses the first button of its form. This holds for all forms, and without a browser,
// what server/localweb proves in one: where buttons mean different things, the first uses what was typed: it
// sets the values, or tries a call with them.
func TestEnterUsesWhatWasTyped(t *testing.T) {
	t.Parallel()
	pages, err := fs.Glob(os.DirFS("."), "web/*.html")
	must.Do(t, err)
	forms := 0
	for _, page := range pages {
		text, err := os.ReadFile(page)
		must.Do(t, err)
		for _, form := range regexp.MustCompile(`(?s)<form.*?</form>`).FindAllString(string(text), -1) {
			forms++
			buttons := regexp.MustCompile(`<button[^>]*>|<input[^>]*type="(submit|image)"[^>]*>`).FindAllString(form, -1)
			if len(buttons) > 1 && !regexp.MustCompile(`value="(set|try)"`).MatchString(buttons[0]) {
				t.Errorf("%s: Enter presses %s", page, buttons[0])
			}
		}
	}
	if forms < 7 {
		t.Errorf("found %d forms only", forms)
	}
}
