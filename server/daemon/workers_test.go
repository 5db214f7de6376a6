package daemon

import (
	"errors"
	"testing"
)

func TestWorkerSettingsAreChecked(t *testing.T) {
	const valid = "workers = [\"workers:7850\"]\nworker_secret = \"secret\"\n"
	for file, want := range map[string]error{
		valid:                           nil,
		`workers = ["workers:7850"]`:    ErrBadSetting,
		`worker_secret = "secret"`:      ErrBadSetting,
		valid + "worker_steps = -1":     ErrBadSetting,
		valid + "worker_rows = -1":      ErrBadSetting,
		valid + "worker_jobs = 0":       ErrBadSetting,
		valid + "worker_jobs = 1025":    ErrBadSetting,
		valid + `worker_timeout = "0s"`: ErrBadSetting,

		"workers = [\"workers\"]\nworker_secret = \"secret\"": ErrBadSetting,
	} {
		if _, _, err := Load(Sources{File: file, Environment: func(string) string { return "" }}); !errors.Is(err, want) {
			t.Errorf("%s: %v", file, err)
		}
	}
}
