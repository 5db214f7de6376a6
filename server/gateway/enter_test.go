package gateway

import (
	"io/fs"
	"os"
	"regexp"
	"testing"

	"aergo/internal/test/must"
)

// Pressing Enter in a field activates the first button of its form. If a form has several buttons, the first
// must therefore be the button that uses the typed input: it sets the values, or tries a call with them. This
// test checks the templates of all forms; server/localweb checks the behavior in a browser.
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
