package places

import (
	"errors"
	"fmt"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/repo/ref"
)

// HintMoved explains the failure of a remote that had a repository, if there is none at its address.
func HintMoved(name ref.Name, failure error) error {
	if !errors.Is(failure, repo.ErrNoRepository) {
		return failure
	}
	return cli.WithDefaultHint(fmt.Sprintf("if it has moved, run aergo remote set-url %s REPOSITORY; if it is lost, "+
		"run aergo backup restore BACKUP ADDRESS; to start anew at this address, run aergo remote rm %[1]s, add it again, and push", name), failure)
}
