package network

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/internal/atomicfile"
	"aergo/net/rpc"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/server/daemon"
	"aergo/server/hostcrypt"
)

// maxKeyFileBytes is the size limit for a key file that is copied.
const maxKeyFileBytes = 64 << 10

// DaemonKeysJSON describes the keys with which a daemon runs.
type DaemonKeysJSON struct {
	Peer     string     `json:"peer"`
	Identity string     `json:"identity"`
	Key      key.Public `json:"key"`
}

func newDaemonInit(a Commands) *cobra.Command {
	var config, root, signingFile, peerFile string
	c := &cobra.Command{
		Use:   "init",
		Short: "Create a daemon's root and keys, or install given keys",
		Long: `Create the daemon's root, the key of your identity, and the key by which peers
know the daemon, unless they exist. It is safe to run before every start.

Daemons that serve one object store at one address need the same keys. --key and
--peer-key copy them from files that others may read, such as a mounted secret.
A key that exists is never replaced.`,
		Example: "  aergo daemon init --root /srv/ledgers\n  aergo daemon init --key /secrets/aergo.key --peer-key /secrets/identity",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			at, err := a.DaemonRoot(config, root)
			if err != nil {
				return err
			}
			return a.initDaemon(c.Context(), at, signingFile, peerFile)
		},
	}
	cli.HostFlags(&config, &root, c)
	c.Flags().StringVar(&signingFile, "key", "", "take your identity's key from `FILE`, a copy of AERGO_HOME/keys/NAME.key")
	c.Flags().StringVar(&peerFile, "peer-key", "", "take the daemon's key from `FILE`, a copy of ROOT/.daemon/identity")
	return c
}

func (a Commands) initDaemon(ctx context.Context, root, signingFile, peerFile string) (err error) {
	user, err := a.SilentUser()
	if err != nil {
		return err
	}
	if err := errors.Join(key.CheckName(user.Identity), durable.MakeOwnFolder(root)); err != nil {
		return err
	}

	cipher, err := hostcrypt.Load(root, user.Keys())
	if err != nil {
		return err
	}

	// A key is validated only when it is loaded, so remove the copies if anything fails.
	var copies []string
	defer func() {
		for _, path := range copies {
			if err != nil {
				_ = os.Remove(path)
			}
		}
	}()
	signingPath := filepath.Join(user.Home, rpc.KeysFolder, user.Identity+".key")
	for _, file := range []keyCopy{{signingFile, signingPath, nil}, {peerFile, daemon.IdentityPath(root), cipher}} {
		copied, err := a.installKey(file)
		if err != nil {
			return err
		}
		if copied {
			copies = append(copies, file.to)
		}
	}

	private, err := user.Key(ctx)
	if err != nil {
		return err
	}
	id, err := daemon.IdentityOf(root, user.Keys())
	if err != nil {
		return err
	}
	copies = nil
	return a.UI.Result(DaemonKeysJSON{string(id), user.Identity, private.Public()},
		"The daemon of %s is %s, and signs as %s (key %s)\n", root, id, user.Identity, private.Public().Short())
}

// keyCopy is a key file to install.
type keyCopy struct {
	from, to string
	cipher   *crypt.Cipher // encrypts the copy; may be nil
}

// installKey copies a key file to a path that only its owner may read, and reports whether it did. It does
// nothing if file.from is empty or the same key is already installed, and fails if another key is.
func (a Commands) installKey(file keyCopy) (copied bool, err error) {
	from, to := file.from, file.to
	if from == "" {
		return false, nil
	}
	text, err := a.ReadInput(from, maxKeyFileBytes)
	if err != nil {
		return false, err
	}

	existing, err := os.ReadFile(to)
	if err == nil {
		existing, err = file.cipher.Decrypt(existing)
	}
	if err == nil && !bytes.Equal(existing, text) {
		return false, cli.WithHint("omit the option to keep that key, or move the file away first",
			fmt.Errorf("%s: %w, and differs from %s", to, key.ErrExists, from))
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}

	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return false, err
	}
	err = atomicfile.Replace(atomicfile.OS{}, to, atomicfile.Options{Perm: 0o600}, func(f *os.File) error {
		_, err := f.Write(file.cipher.Encrypt(text))
		return err
	})
	return err == nil, err
}
