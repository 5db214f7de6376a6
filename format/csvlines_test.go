package format

import (
	"strings"
	"testing"

	"aergo/internal/test/must"
)

func TestHasSpecialFindsBytesInTextsOfAnyLength(t *testing.T) {
	c, err := newCSVLineEncoder([]Column{{Name: "k", Key: true}}, CSVOptions{Dialect: Dialect{Delimiter: ";"}})
	must.Do(t, err)
	for n := range 70 {
		for _, last := range "\";\r\n,é" {
			text := strings.Repeat("a", n) + string(last)
			if got := c.hasSpecial([]byte(text)); got != (last != ',' && last != 'é') {
				t.Errorf("hasSpecial(%q) = %t", text, got)
			}
		}
	}
}
