package sqlshell

import (
	"slices"
	"strings"
)

const maxShown = 60

const keywords = `ALTER AND AS ASC BEGIN BETWEEN BY CASE CAST COLLATE COLUMN COMMIT CONFLICT COUNT CREATE DELETE DESC DISTINCT DO DROP ELSE END EXCEPT
EXISTS EXPLAIN FROM GROUP HAVING IN INNER INSERT INTERSECT INTO IS JOIN KEY LEFT LIKE LIMIT NOT NOTHING
NULL OF OFFSET ON OR ORDER OVER PARTITION PRIMARY
RECURSIVE RENAME ROLLBACK SELECT SET SUM TABLE THEN TO UNION UPDATE USING VALUES WHEN WHERE WITH`

var ledgerTables = []string{
	"aergo_blame", "aergo_branches", "aergo_changes", "aergo_columns", "aergo_conflicts", "aergo_diff", "aergo_excluded",
	"aergo_history", "aergo_indexes", "aergo_log", "aergo_status", "aergo_tables", "aergo_tags",
}

func isNamePart(c byte) bool {
	return c == '_' || c == '"' || c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= 0x80
}

// complete completes the word before the cursor when Tab is pressed. With several candidates, it extends the
// word to their common prefix, or lists them if that adds nothing.
func (s *shell) complete(line string, pos int, key rune) (string, int, bool) {
	if key != '\t' {
		return "", 0, false
	}
	from := pos
	for from > 0 && isNamePart(line[from-1]) {
		from--
	}
	word := line[from:pos]
	found := s.candidates(s.text+line, line[:from], word)
	if len(found) == 0 {
		return line, pos, true
	}
	next := found[0]
	for _, f := range found[1:] {
		next = commonPrefix(next, f)
	}
	switch {
	case len(found) == 1 && pos == len(line):
		next += " "
	case len(next) <= len(word):
		s.printf("%s\n", strings.Join(found[:min(len(found), maxShown)], "  "))
		return line, pos, true
	}
	return line[:from] + next + line[pos:], from + len(next), true
}

// candidates returns the completions of word. statement is the text of the statement so far, and before is
// the text that precedes word on its line.
func (s *shell) candidates(statement, before, word string) []string {
	tables := s.cachedTables()
	var found []string
	add := func(names ...string) {
		for _, name := range names {
			name = quoteName(name)
			if hasPrefix(name, word) && !slices.Contains(found, name) {
				found = append(found, name)
			}
		}
	}
	if of, isColumn := strings.CutSuffix(before, "."); isColumn {
		from := len(of)
		for from > 0 && isNamePart(of[from-1]) {
			from--
		}
		for _, t := range tables {
			if strings.EqualFold(t.Name, strings.Trim(of[from:], `"`)) {
				add(t.Columns...)
			}
		}
		return found
	}
	if words := strings.Fields(strings.ToLower(before)); len(words) > 0 &&
		slices.Contains([]string{"from", "join", "into", "update", "table"}, words[len(words)-1]) {
		for _, t := range tables {
			add(t.Name)
		}
		add(ledgerTables...)
		return found
	}
	mentioned := false
	for _, t := range tables {
		if strings.Contains(strings.ToLower(statement), strings.ToLower(t.Name)) {
			mentioned = true
			add(t.Columns...)
		}
	}
	for _, t := range tables {
		add(t.Name)
		if !mentioned && word != "" {
			add(t.Columns...)
		}
	}
	if word == "" {
		return found
	}
	add(ledgerTables...)
	for k := range strings.FieldsSeq(keywords) {
		if !hasPrefix(k, word) {
			continue
		}
		if word == strings.ToLower(word) {
			k = strings.ToLower(k)
		}
		found = append(found, k)
	}
	return found
}

func hasPrefix(name, word string) bool {
	return len(name) >= len(word) && strings.EqualFold(name[:len(word)], word)
}

// commonPrefix returns the case-insensitive common prefix of a and b, as a spells it.
func commonPrefix(a, b string) string {
	n := 0
	for n < len(a) && n < len(b) && strings.EqualFold(a[:n+1], b[:n+1]) {
		n++
	}
	return strings.ToValidUTF8(a[:n], "")
}

// quoteName quotes a name for SQL if necessary. Dots need no quotes, since they separate nested fields.
func quoteName(name string) string {
	for i := range len(name) {
		if !isNamePart(name[i]) && name[i] != '.' || name[i] == '"' {
			return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
		}
	}
	return name
}
