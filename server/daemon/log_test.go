package daemon

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"aergo/ops/edit"
)

func TestLogOfAnEncryptedHostQuotesNoData(t *testing.T) {
	for isEncrypted, want := range map[bool]int{false: 4, true: 0} {
		var log strings.Builder
		d := &Daemon{opts: Options{Log: &log}}
		d.log = d.newLogger(slog.LevelInfo)
		d.isEncrypted.Store(isEncrypted)

		err := fmt.Errorf("row Qx7: %w", edit.ErrBreaksRule)
		d.log.Info("request", "path", "/Qx7", "error", errorText(err), "reason", err)
		d.logNote("erased Qx7", "shop")
		if text := log.String(); strings.Count(text, "Qx7") != want || !strings.Contains(text, edit.ErrBreaksRule.Error()) {
			t.Errorf("encrypted %v: %s", isEncrypted, text)
		}
	}
}
