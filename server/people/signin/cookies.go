package signin

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"aergo/repo/crypt"
	"aergo/repo/durable"
)

const (
	secretFile  = "sessions.key"
	secretBytes = 32

	sessionCookie = "aergo-session"
	attemptCookie = "aergo-signin"
)

// cookieCodec makes and reads the host's cookies. They are signed, so the host stores no open sessions, and
// they survive a restart.
type cookieCodec struct {
	secret []byte
	secure bool // browsers connect by HTTPS
	now    func() time.Time
}

// openCookies returns a cookieCodec with the secret in folder, which it creates if needed. cipher is nil
// unless the host is encrypted. If only storing a new secret fails, the codec works all the same.
func openCookies(folder, publicURL string, cipher *crypt.Cipher) (*cookieCodec, error) {
	c := &cookieCodec{secure: strings.HasPrefix(strings.ToLower(publicURL), "https:"), now: time.Now}
	path := filepath.Join(folder, secretFile)

	var err error
	c.secret, err = os.ReadFile(path)
	if err == nil {
		c.secret, err = cipher.Decrypt(c.secret)
	}
	// A damaged secret is replaced like a lost one, which signs everybody out.
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, crypt.ErrSegment) || len(c.secret) == secretBytes {
		return c, err
	}

	c.secret = make([]byte, secretBytes)
	_, _ = rand.Read(c.secret) // rand.Read never fails
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return c, err
	}
	return c, durable.Replace(durable.Disk(folder), secretFile, cipher.Encrypt(c.secret), 0o600)
}

// cookiePayload is the content of a cookie.
type cookiePayload[T any] struct {
	Until int64 // expiry, in Unix seconds
	Value T
}

// name returns the name of the cookie of a kind. The prefix __Host- keeps other hosts of the domain from
// setting it.
func (c *cookieCodec) name(kind string) string {
	if c.secure {
		return "__Host-" + kind
	}
	return kind
}

func (c *cookieCodec) sign(kind, content string) string {
	mac := hmac.New(sha256.New, c.secret)
	mac.Write([]byte(kind + "." + content))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// set returns a Set-Cookie header that stores value for lifetime, or deletes the cookie if lifetime is
// negative.
func (c *cookieCodec) set(kind string, value any, lifetime time.Duration) [2]string {
	return c.setFor(c.secure, kind, value, lifetime)
}

// setFor is like set. With isSecure, the browser sends the cookie only by HTTPS, even if the host does not
// know its public address.
func (c *cookieCodec) setFor(isSecure bool, kind string, value any, lifetime time.Duration) [2]string {
	text, _ := json.Marshal(cookiePayload[any]{c.now().Add(lifetime).Unix(), value}) // cannot fail on strings and numbers
	content := base64.RawURLEncoding.EncodeToString(text)
	cookie := http.Cookie{
		Name: c.name(kind), Value: content + "." + c.sign(kind, content), Path: "/", MaxAge: int(lifetime.Seconds()),
		HttpOnly: true, Secure: c.secure || isSecure, SameSite: http.SameSiteLaxMode,
	}
	return [2]string{"Set-Cookie", cookie.String()}
}

// readCookie returns the value of a cookie. ok is false unless the cookie has a valid signature and has not
// expired.
func readCookie[T any](c *cookieCodec, r *http.Request, kind string) (value T, ok bool) {
	cookie, err := r.Cookie(c.name(kind))
	if err != nil {
		return value, false
	}
	content, signature, _ := strings.Cut(cookie.Value, ".")
	if !hmac.Equal([]byte(signature), []byte(c.sign(kind, content))) {
		return value, false
	}

	var s cookiePayload[T]
	text, err := base64.RawURLEncoding.DecodeString(content)
	if err != nil || json.Unmarshal(text, &s) != nil || c.now().Unix() >= s.Until {
		return value, false
	}
	return s.Value, true
}

// linkKind returns the kind of the cookie that a link sets. It differs between hosts, since a browser shares
// its cookies among all ports of a machine, and a lost one cannot be renewed by signing in again.
func (c *cookieCodec) linkKind() string { return "aergo-" + c.sign("link", "")[:8] }
