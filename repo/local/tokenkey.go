package local

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"aergo/internal/hint"
	"aergo/net/tunnel"
	"aergo/repo"
	"aergo/repo/key"
)

// signerFile marks a clone that was made with a token, and so belongs to the token's key ([key.OfToken]). It
// has the owner's identity, the public key and the address, between blanks. The private key is never stored,
// so neither a job's home nor its clone gives access without the token.
const signerFile = "token-signer"

// readSigner returns the fields of signerFile in the repository whose folder is at path. Usually it has none.
func readSigner(path string) (identity, public, address string) {
	text, _ := os.ReadFile(filepath.Join(path, signerFile)) // without it, a command that signs finds no key
	identity, rest, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
	public, address, _ = strings.Cut(rest, " ")
	return identity, public, address
}

// CheckToken fails if the repository whose folder is at path was cloned with a token that u does not have.
// It is only for aergo's own commands, and may change.
func (u User) CheckToken(path string) error {
	identity, public, address := readSigner(path)
	if address == "" || u.withTokenKey(identity, address).tokenKey.Public().String() == public {
		return nil
	}
	return hint.With(fmt.Errorf("%w: this clone was made with a token that you no longer use", repo.ErrNotPermitted),
		"this clone signs with the token that made it; set AERGO_TOKENS as for cloning "+address+
			", or, if that token has ended, clone again and repeat your unpushed changes there")
}

// withTokenKey returns a user whose keyring has, under a name, the key of their token for an address, if any.
func (u User) withTokenKey(identity, address string) User {
	to, err := tunnel.ParseAddress(address)
	if err != nil { // only web addresses have tokens
		return u
	}
	if token, _ := u.tokenFor(to.Host()); token != "" { // a connection to the host reports the errors
		u.tokenIdentity = identity
		u.tokenKey, _ = key.OfToken(token)
	}
	return u
}
