package postgres

import (
	"errors"
	"fmt"
	"testing"

	"aergo/repo"
)

// TestCutConnectionKeepsItsCode checks that a read which fails because the server has cut the connection is
// not blamed on the client's message.
func TestCutConnectionKeepsItsCode(t *testing.T) {
	for cause, want := range map[error]string{
		ErrPassword: "28P01",
		fmt.Errorf("shop: %w", repo.ErrNoRepository): "3D000",
		errors.New("unknown message type"):           codeProtocol,
	} {
		if got := codeOf(t.Context(), protocolViolation(cause)); got != want {
			t.Errorf("%v: got %s, want %s", cause, got, want)
		}
	}
}
