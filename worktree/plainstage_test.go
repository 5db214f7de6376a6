package worktree

import "testing"

func TestTextFilesWithColumnsStayTables(t *testing.T) {
	for text, want := range map[string]bool{
		"city, pop\nRome, 3\n": false, "Prices\na\tb\n1\t2\n": false, "name\nann\nbob\n": false, "id\nA 1\nA 2\n": false,
		"Dear Ann,\n\nthanks, and see you.\nBob\n": true, "flask==3\nlxml==5\n": true, "To do\n\tmilk\n\ttea\n": true, "Hello": true,
	} {
		if isProse([]byte(text)) != want {
			t.Errorf("%q: want %t", text, want)
		}
	}
}
