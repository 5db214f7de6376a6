package cli

import (
	"aergo/ops/admin"
	"aergo/repo/object"
)

// FoundingFileJSON is the text of a founding file, the TOML file from which a new ledger and its network are
// set up.
type FoundingFileJSON struct {
	Hash object.Hash `json:"hash"`
	Text string      `json:"text"`
}

// LoadFoundingFile reads the preset or the file that the option --settings names.
func (a *App) LoadFoundingFile(typed string) (*admin.FoundingFile, error) {
	if typed == "" {
		return nil, Usagef("name a file or a preset: aergo init --settings public", "--settings is empty")
	}
	folder, err := a.Path(".")
	if err != nil {
		return nil, err
	}
	return admin.LoadFoundingFile(folder, typed, a.Env.Getenv)
}
