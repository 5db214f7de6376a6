package files

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/blobstore"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

var errDiffers = problem.New("filetable.differs", "the content differs from the stored file")

// CheckedJSON describes a stored file whose content matches the copy that aergo file check was given.
type CheckedJSON struct {
	shape.File
	Salt string `json:"salt,omitempty"`
}

func (a Commands) check() *cobra.Command {
	var req filetable.ListRequest
	var salt string
	c := &cobra.Command{
		Use:   "check PATH FILE",
		Short: "Check a copy against the hash of a stored file",
		Long: `Check that FILE has the content of the stored file PATH, by the hash in the
commit. For a private file this needs its salt, which the command prints for a
reader. With the salt, anybody can check a copy that a reader has disclosed.`,
		Example: "  aergo file check report.pdf /tmp/report.pdf\n  aergo file check offer.txt offer.txt --salt 6f1c0e5b2a9d4c7380f1e2d3c4b5a697",
		Args:    cli.ExpectArgs(2, 2),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			if raw, err := hex.DecodeString(salt); err != nil || salt != "" && len(raw) != object.SaltSize {
				return cli.Usagef("a reader gets the salt from aergo file check", "a salt has %d hexadecimal digits", 2*object.SaltSize)
			}
			req.Here, req.Path = true, args[0]
			return a.checkCopy(ctx, r, req, args[1], salt)
		}),
	}
	a.tableFlag(c, &req.Table)
	a.RevisionFlag(c, &req.At, cli.AtUsage)
	c.Flags().StringVar(&salt, "salt", "", "use `SALT`, which a reader of the private file has disclosed")
	return c
}

func (a Commands) checkCopy(ctx context.Context, r repo.API, req filetable.ListRequest, name, salt string) error {
	all, err := listTargets(ctx, r, req)
	if err != nil {
		return err
	}
	if len(all) != 1 || all[0].Path != req.Path {
		return fmt.Errorf("%s: %w", req.Path, filetable.ErrNoFile)
	}
	f := all[0].File
	f.Salt = cmp.Or(salt, f.Salt)
	if f.Readers != "" && f.Salt == "" {
		return hint.With(fmt.Errorf("%s: %w, and its salt is not here", f.Path, blobstore.ErrPrivate),
			"ask one of its readers for the salt that aergo file check prints, and give it with --salt")
	}

	in, err := a.Input(name)
	if err != nil {
		return err
	}
	defer in.Close()
	isSame, err := hasContent(in, &f)
	switch {
	case err != nil:
		return err
	case !isSame && !f.Here && f.Readers == "": // without its first object, the file may yet be private
		return fmt.Errorf("%s: %w", f.Path, blobstore.ErrNotHere)
	case !isSame:
		return fmt.Errorf("%s: %w", name, errDiffers)
	case f.Readers == "":
		return a.UI.Result(CheckedJSON{File: shape.OfFile(&f)}, "%s has the content of %s\n", name, f.Path)
	}
	return a.UI.Result(CheckedJSON{shape.OfFile(&f), f.Salt}, "%s has the content of %s, whose salt is %s\n", name, f.Path, f.Salt)
}

// hasContent reports whether a stream has the content of the stored file f. For a private file, f must
// include the salt with which the content was hashed.
func hasContent(from io.Reader, f *filetable.File) (bool, error) {
	if f.Readers == "" {
		ref, err := object.CutFile(from, nil)
		return ref == f.Ref(), err
	}

	label := object.Label{Readers: f.Readers}
	salt, err := hex.DecodeString(f.Salt)
	if err != nil {
		return false, err
	}
	copy(label.Salt[:], salt)
	ref, err := object.NewFileCutter().CutPrivate(from, label, nil)
	return ref == f.Ref(), err
}
