package daemon

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/server/people"
)

// Tokens are the credentials of HTTP and Postgres clients. Each token belongs to an identity. A file in the
// root holds their hashes, one per line:
//
//	SHA-256 of the token, public key of the identity, its name
//
// The hash and the key are in lower-case hex. A comment in the preceding line says when the token was made.
type Tokens struct {
	path     string
	maxBytes int // size limit of the file
}

const (
	tokensFile   = "tokens"
	addedComment = "# added " + time.RFC3339 // a layout for time.Format
)

// ErrBadTokens means that the file of tokens is malformed.
var ErrBadTokens = errors.New("invalid token file")

// TokensOf returns the tokens of a daemon's root.
func TokensOf(root string) Tokens {
	return Tokens{path: filepath.Join(root, ownFolder, tokensFile), maxBytes: 1 << 20}
}

func (t Tokens) find(token string) (tokenLine, bool, error) {
	want := people.HashToken(token)
	all, err := t.read()
	if i := slices.IndexFunc(all, func(line tokenLine) bool { return line.hash == want }); i >= 0 {
		return all[i], true, err
	}
	return tokenLine{}, false, err
}

// Add makes a new token for an identity. Only its hash is stored, so it cannot be shown again.
func (t Tokens) Add(identity object.Identity) (token string, err error) {
	if err := key.CheckName(identity.Name); err != nil {
		return "", err
	}
	if err := os.MkdirAll(filepath.Dir(t.path), 0o700); err != nil {
		return "", err
	}
	unlock, err := t.lock()
	if err != nil {
		return "", err
	}
	defer unlock()

	all, err := t.read()
	if err != nil {
		return "", err
	}
	token = people.NewToken()
	line := tokenLine{people.HashToken(token), identity, time.Now().UTC()}.String()
	if info, err := os.Stat(t.path); err == nil && info.Size()+int64(len(line)) > int64(t.maxBytes) {
		err := fmt.Errorf("%s: %w: it has %d tokens", t.path, repo.ErrTooLarge, len(all))
		return "", problem.WithHint("revoke unused tokens with aergo daemon token NAME --revoke", err)
	}

	f, err := os.OpenFile(t.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return "", err
	}
	_, err = f.WriteString(line)
	return token, errors.Join(err, f.Sync(), f.Close())
}

// Revoke removes all tokens of an identity, by its name, and returns how many there were.
func (t Tokens) Revoke(name string) (removed int, err error) {
	return t.remove(func(who object.Identity) bool { return who.Name == name })
}

// remove removes the tokens of the identities for which match returns true, and returns their number.
func (t Tokens) remove(match func(object.Identity) bool) (removed int, err error) {
	if _, err := os.Stat(t.path); errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	unlock, err := t.lock()
	if err != nil {
		return 0, err
	}
	defer unlock()

	all, err := t.read()
	if err != nil {
		return 0, err
	}
	var left strings.Builder
	for _, line := range all {
		if match(line.identity) {
			removed++
			continue
		}
		left.WriteString(line.String())
	}
	if removed == 0 {
		return 0, nil
	}
	err = durable.Replace(durable.Disk(filepath.Dir(t.path)), tokensFile, []byte(left.String()), 0o600)
	if errors.Is(err, syscall.ENOSPC) {
		err = t.commentOut(match)
	}
	return removed, err
}

// commentOut turns the lines of the matching tokens into comments. It writes in place, so it works on a full
// disk.
func (t Tokens) commentOut(match func(object.Identity) bool) error {
	text, err := os.ReadFile(t.path)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(t.path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}

	var offset int64
	for line := range strings.Lines(string(text)) {
		if token, bad := parseToken(strings.Fields(line)); bad == nil && match(token.identity) && err == nil {
			_, err = f.WriteAt([]byte("#"), offset)
		}
		offset += int64(len(line))
	}
	return errors.Join(err, f.Sync(), f.Close())
}

// lock keeps other writers out, in all processes. Without it, one of two concurrent revocations could bring
// back the tokens that the other has removed.
func (t Tokens) lock() (unlock func(), err error) {
	return lock.NewFile(t.path+".lock", "aergo daemon token").Acquire(context.Background(), nil)
}

type tokenLine struct {
	hash     string
	identity object.Identity
	added    time.Time // zero if the creation time is unknown
}

func (l tokenLine) String() string {
	text := fmt.Sprintf("%s %x %s\n", l.hash, l.identity.Key, l.identity.Name)
	if !l.added.IsZero() {
		text = l.added.Format(addedComment) + "\n" + text
	}
	return text
}

// read parses the token file. A missing file has no tokens.
func (t Tokens) read() ([]tokenLine, error) {
	f, err := os.Open(t.path)
	if err != nil {
		return nil, plumbing.Ignore(err, fs.ErrNotExist)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, int64(t.maxBytes)+1))
	if err != nil {
		return nil, err
	}
	if len(text) > t.maxBytes {
		return nil, hint.With(fmt.Errorf("%s: %w: it has more than %d bytes", t.path, ErrBadTokens, t.maxBytes),
			"remove lines that are no longer needed from that file")
	}
	var all []tokenLine
	lines := strings.Split(string(text), "\n")
	for i, line := range lines {
		words := strings.Fields(line)
		if len(words) == 0 || words[0][0] == '#' {
			continue
		}
		line, err := parseToken(words)
		if err != nil {
			err = fmt.Errorf("%s: %w: line %d: %w", t.path, ErrBadTokens, i+1, err)
			return nil, problem.WithHint("remove the line, and create a new token with aergo daemon token NAME", err)
		}
		line.added, _ = time.Parse(addedComment, lines[max(i-1, 0)]) // aergo 0.3 wrote no time
		all = append(all, line)
	}
	return all, nil
}

func parseToken(words []string) (tokenLine, error) {
	if len(words) != 3 || len(words[0]) != 2*sha256.Size {
		return tokenLine{}, errors.New("expected a hash, a key and a name")
	}
	public, err := key.ParsePublic(words[1])
	if err != nil {
		return tokenLine{}, err
	}
	return tokenLine{hash: words[0], identity: object.Identity{Key: public, Name: words[2]}}, key.CheckName(words[2])
}
