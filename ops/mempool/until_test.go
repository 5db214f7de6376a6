package mempool

import (
	"encoding/json"
	"testing"

	"aergo/internal/test/must"
)

// The socket keeps the numbers of aergo 0.7, in which the zero value meant not to wait.
func TestUntilKeepsItsNumbers(t *testing.T) {
	for until, want := range map[Until]string{UntilNow: "0", UntilBlock: "1", (SubmitRequest{}).Wait: "2"} {
		text, err := json.Marshal(until)
		must.Do(t, err)
		var back Until
		must.Do(t, json.Unmarshal(text, &back))
		if string(text) != want || back != until {
			t.Errorf("%d is written as %s, want %s, and read as %d", until, text, want, back)
		}
	}
}
