package prompt

import (
	"errors"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"aergo/internal/problem"
)

// quiz returns a menu of three equal questions, and the log of its answers. The text "bad" is refused.
func quiz(title string) (*menu, *[]string) {
	var log []string
	answer := func(name string) func(string) error {
		return func(text string) error {
			if text == "bad" {
				return problem.WithHint("try good", errors.New("it is\x07 bad"))
			}
			log = append(log, name+text)
			return nil
		}
	}
	asked := 0
	m := &menu{styles: newStyles(false), width: 40, next: func() (*Question, error) {
		asked++
		if asked > 3 {
			return nil, nil
		}
		return &Question{Progress: "1 of 3", Title: title, Options: []Option{
			{Key: "o", Label: "ours", Text: "24", Note: "ada", Choose: answer("ours")},
			{Key: "t", Label: "theirs", Text: "a text that is too long for one line", Choose: answer("theirs")},
			{Key: "e", Label: "edit", TakesText: true, Choose: answer("=")},
		}}, nil
	}}
	m.advance()
	return m, &log
}

// pressKeys sends key presses to m. Each word of keys is the name of a special key, such as ENTER, or is
// typed letter by letter.
func pressKeys(m *menu, keys string) {
	named := map[string]tea.Key{
		"UP": {Code: tea.KeyUp}, "DOWN": {Code: tea.KeyDown}, "ENTER": {Code: tea.KeyEnter}, "ESC": {Code: tea.KeyEscape},
		"BACK": {Code: tea.KeyBackspace}, "^C": {Code: 'c', Mod: tea.ModCtrl}, "^U": {Code: 'u', Mod: tea.ModCtrl},
	}
	for word := range strings.FieldsSeq(keys) {
		if key, ok := named[word]; ok {
			m.Update(tea.KeyPressMsg(key))
			continue
		}
		for _, r := range word {
			m.Update(tea.KeyPressMsg{Code: r, Text: string(r)})
		}
	}
}

func TestKeysAnswerQuestionsInOrder(t *testing.T) {
	for keys, want := range map[string]string{
		"t o t o":                     "theirs ours theirs",
		"DOWN ENTER ENTER":            "theirs ours",
		"UP ENTER 5 ENTER":            "=5",
		"s x s t":                     "theirs",
		"o q o":                       "ours",
		"e qsö BACK o ENTER":          "=qso",
		"e 12 ESC o":                  "ours",
		"e bad ENTER ^U good ENTER t": "=good theirs",
	} {
		m, log := quiz("stock/pen")
		pressKeys(m, keys)
		if got := strings.Join(*log, " "); got != want || m.err != nil {
			t.Errorf("%s: answers are %q, want %q; %v", keys, got, want, m.err)
		}
	}
}

func TestPastedTextChoosesNothing(t *testing.T) {
	m, log := quiz("stock/pen")
	m.Update(tea.PasteMsg{Content: "ot"})
	pressKeys(m, "e")
	m.Update(tea.PasteMsg{Content: "to"})
	pressKeys(m, "ENTER ^C o")
	if got := strings.Join(*log, " "); got != "=to" || !errors.Is(m.err, ErrInterrupted) {
		t.Errorf("answers are %q; %v", got, m.err)
	}
}

func TestTheViewWrapsAndEscapesItsTexts(t *testing.T) {
	m, _ := quiz("stock/\x1b[2Jpen")
	pressKeys(m, "e bad ENTER")
	var lines []string
	for line := range strings.Lines(m.View().Content) {
		lines = append(lines, strings.TrimRight(line, " \n"))
	}
	const want = `1 of 3
stock/\x1b[2Jpen

  o  ours    24
             ada
  t  theirs  a text that is too long for
             one line
> e  edit    bad_

error: it is\a bad
hint: try good
enter: set the value   esc: back`
	if got := strings.Join(lines, "\n"); got != want {
		t.Errorf("the view is\n%s\nwant\n%s", got, want)
	}
}
