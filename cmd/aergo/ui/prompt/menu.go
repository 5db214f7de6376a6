package prompt

import (
	"context"
	"slices"
	"unicode/utf8"

	tea "charm.land/bubbletea/v2"

	"aergo/internal/problem"
)

// menu is the bubbletea model of a series of questions.
//
// Update applies an answer synchronously, not in a tea.Cmd. So keys that are typed ahead apply to the
// questions in order, and the program never ends in the middle of a change.
type menu struct {
	next   func() (*Question, error)
	styles styles
	width  int

	question *Question // nil once the menu has ended
	cursor   int
	isTyping bool
	text     string
	problem  string // why the last answer has failed
	hint     string // the hint for that failure
	err      error  // why the menu has ended
}

// The size that is assumed for a terminal that does not know its own, as on a serial line.
const defaultWidth, defaultHeight = 80, 24

// Init implements tea.Model.
func (m *menu) Init() tea.Cmd { return nil }

// Update implements tea.Model.
func (m *menu) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	if m.question == nil {
		return m, tea.Quit
	}
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		if msg.Width == 0 || msg.Height == 0 {
			return m, func() tea.Msg { return tea.WindowSizeMsg{Width: defaultWidth, Height: defaultHeight} }
		}
		m.width = msg.Width
	case tea.PasteMsg:
		if m.isTyping {
			m.text += msg.Content
		}
	case tea.KeyPressMsg:
		m.press(msg)
	}

	if m.question == nil {
		return m, tea.Quit
	}
	return m, nil
}

func (m *menu) press(key tea.KeyPressMsg) {
	switch {
	case key.String() == "ctrl+c":
		m.question, m.err = nil, ErrInterrupted
	case m.isTyping:
		m.edit(key)
	default:
		m.navigate(key.String())
	}
}

// navigate handles a key in the menu.
func (m *menu) navigate(key string) {
	options := m.question.Options
	if at := slices.IndexFunc(options, func(o Option) bool { return o.Key == key }); at >= 0 {
		m.cursor, key = at, "enter"
	}

	switch key {
	case "up", "k":
		m.cursor = (m.cursor + len(options) - 1) % len(options)
	case "down", "j", "tab":
		m.cursor = (m.cursor + 1) % len(options)
	case "s":
		m.advance()
	case "q", "esc", "ctrl+d":
		m.question = nil
	case "enter", "ctrl+j":
		m.isTyping = options[m.cursor].TakesText
		if !m.isTyping {
			m.choose()
		}
	}
}

// edit handles a key in the line of text.
func (m *menu) edit(key tea.KeyPressMsg) {
	switch key.String() {
	case "enter", "ctrl+j":
		m.choose()
	case "esc":
		m.isTyping, m.text, m.problem = false, "", ""
	case "backspace", "ctrl+h":
		_, size := utf8.DecodeLastRuneInString(m.text)
		m.text = m.text[:len(m.text)-size]
	case "ctrl+u":
		m.text = ""
	default:
		m.text += key.Text
	}
}

func (m *menu) choose() {
	if err := m.question.Options[m.cursor].Choose(m.text); err != nil {
		m.problem = err.Error()
		m.hint = hintOf(err)
		return
	}
	m.advance()
}

// hintOf returns the hint that the command would print for err. It never returns the advice to report a bug,
// which does not suit a failure to apply the user's answer.
func hintOf(err error) string {
	if kind := problem.Of(context.Background(), err); kind.Exit != problem.ExitBug {
		return kind.Hint
	}
	return problem.HintOf(err)
}

// advance goes to the next question.
func (m *menu) advance() {
	*m = menu{next: m.next, styles: m.styles, width: m.width}
	if m.question, m.err = m.next(); m.err != nil {
		m.question = nil
	}
}
