package contracts

import (
	"context"
	"slices"
	"strings"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/table/value"
)

// storeFiles stores the file of each argument @PATH for a parameter of type file, and replaces the argument
// by the file's reference. A dry run stores nothing.
func (a Commands) storeFiles(ctx context.Context, r repo.API, req *repo.CallRequest) error {
	if !slices.ContainsFunc(req.Words, func(word string) bool { return strings.HasPrefix(word, "@") }) {
		return nil
	}
	c, err := r.Contract(ctx, req.Contract, req.At)
	if err != nil {
		return err
	}
	p, err := c.Describe()
	if err != nil {
		return nil //nolint:nilerr // the call says what is wrong, as it does below
	}
	f := p.Function(req.Function)
	if f == nil || len(f.Parameters) != len(req.Words) {
		return nil
	}

	for i, word := range req.Words {
		path, ok := strings.CutPrefix(word, "@")
		if !ok || f.Parameters[i].Type != value.TypeFile.String() {
			continue
		}
		ref, err := a.storeFile(ctx, r, path, req.DryRun)
		if err != nil {
			return err
		}
		req.Words[i] = string(value.AppendPlain(nil, value.AppendFile(nil, ref)))
	}
	return nil
}

func (a Commands) storeFile(ctx context.Context, r repo.API, path string, isDry bool) (object.FileRef, error) {
	in, err := a.Input(path)
	if err != nil {
		return object.FileRef{}, err
	}
	defer in.Close()

	if isDry {
		return object.CutFile(in, func(object.Hash, []byte) error { return nil })
	}
	return r.StoreFile(ctx, in)
}
