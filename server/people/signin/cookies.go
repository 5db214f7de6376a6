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
	"aergo/server/people"
)

const (
	secretFile  = "sessions.key"
	secretBytes = 32

	sessionCookie = "aergo-session"
	attemptCookie = "aergo-signin"
)

// cookieCodec makes and reads the host's cookies. They are signed, so the host stores no sessions, and they
// survive a restart.
type cookieCodec struct {
	secret []byte
	secure bool // browsers come by HTTPS
	now    func() time.Time
}

// openCookies reads the secret in a folder, or makes it. cipher is nil unless the host is encrypted.
func openCookies(folder, publicURL string, cipher *crypt.Cipher) (*cookieCodec, error) {
	c := &cookieCodec{secure: strings.HasPrefix(strings.ToLower(publicURL), "https:"), now: time.Now}
	path := filepath.Join(folder, secretFile)

	var err error
	c.secret, err = os.ReadFile(path)
	if err == nil {
		c.secret, err = cipher.Decrypt(c.secret)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) || len(c.secret) == secretBytes {
		return c, err
	}

	c.secret = make([]byte, secretBytes)
	_, _ = rand.Read(c.secret) // it never fails
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, err
	}
	return c, os.WriteFile(path, cipher.Encrypt(c.secret), 0o600)
}

// cookiePayload is the content of a cookie.
type cookiePayload[T any] struct {
	Until int64 // seconds since 1970
	Value T
}

// name returns what a cookie is called. With the prefix no other host of the domain can set it.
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

// set returns the header that stores a value in a browser for some time, or deletes it if the time is
// negative.
func (c *cookieCodec) set(kind string, value any, lasts time.Duration) [2]string {
	text, _ := json.Marshal(cookiePayload[any]{c.now().Add(lasts).Unix(), value}) // ours are of texts and numbers
	content := base64.RawURLEncoding.EncodeToString(text)
	cookie := http.Cookie{
		Name: c.name(kind), Value: content + "." + c.sign(kind, content), Path: "/", MaxAge: int(lasts.Seconds()),
		HttpOnly: true, Secure: c.secure, SameSite: http.SameSiteLaxMode,
	}
	return [2]string{"Set-Cookie", cookie.String()}
}

// readCookie returns the value of a cookie that was set here, and whose time is not over.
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

// session is who a browser has signed in as.
type session struct {
	Key      string // that is kept for the person
	Name     string
	Sessions uint64 // as people.Person had it
}

// Session returns the person who is signed in with the browser that sent a request, or nil.
func (s *Service) Session(r *http.Request) (*people.Person, error) {
	if s.cookies == nil {
		return nil, nil
	}
	said, ok := readCookie[session](s.cookies, r, sessionCookie)
	if !ok {
		return nil, nil
	}

	p, err := s.registry.ByName(said.Name)
	if err != nil || p == nil || !p.IsActive() || p.Sessions != said.Sessions || p.Key.String() != said.Key {
		return nil, err
	}
	return p, nil
}
