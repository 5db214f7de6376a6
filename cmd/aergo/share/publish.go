package share

import (
	"context"
	"strings"

	"aergo/repo"
	"aergo/repo/store/backend"
)

// Publish creates a repository from this one and makes it the remote origin: on a host as aergo create does,
// and anywhere else as aergo share does.
func (a Commands) Publish(ctx context.Context, address string) error {
	if strings.Contains(address, "://") && !backend.IsStore(address) {
		return a.createFromHere(ctx, address, repo.DefaultRemote, true)
	}
	return a.share(ctx, address, repo.DefaultRemote, "")
}

// CloneHere clones the repository at address into the current folder.
func (a Commands) CloneHere(ctx context.Context, address string) error {
	return a.clone(ctx, address, ".", repo.CloneRequest{CopyFromBytes: copyFromBytes}, false)
}
