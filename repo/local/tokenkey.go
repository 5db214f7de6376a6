package local

import (
	"os"
	"path/filepath"
	"strings"

	"aergo/net/tunnel"
	"aergo/repo/key"
)

// signerFile marks a clone that was made with a token, and so belongs to the token's key ([key.OfToken]). It
// has the owner's identity, a blank, and the address. The key is never stored, so neither a job's home nor
// its clone gives access without the token.
const signerFile = "token-signer"

// TokenSigner returns the identity that signs with a token in the repository whose folder is at path, and the
// address that the token is for. Both are usually empty. It is only for aergo's own commands, and may change.
func TokenSigner(path string) (identity, address string) {
	text, _ := os.ReadFile(filepath.Join(path, signerFile)) // without it, a command that signs finds no key
	identity, address, _ = strings.Cut(strings.TrimSpace(string(text)), " ")
	return identity, address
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
