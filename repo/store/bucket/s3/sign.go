package s3

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// sign signs a request and all its headers with AWS Signature Version 4 ("Authenticating Requests: Using the
// Authorization Header"). The path and query must already be in canonical form. Without keys it does nothing.
func (k accessKeys) sign(r *http.Request, payloadHash, region string, now time.Time) {
	if k.ID == "" {
		return
	}
	at := now.UTC().Format("20060102T150405Z")
	r.Header.Set("X-Amz-Date", at)
	r.Header.Set("X-Amz-Content-Sha256", payloadHash)
	if k.Token != "" {
		r.Header.Set("X-Amz-Security-Token", k.Token)
	}

	values := map[string]string{"host": r.URL.Host}
	for name := range r.Header {
		values[strings.ToLower(name)] = r.Header.Get(name)
	}
	names := slices.Sorted(maps.Keys(values))
	canonical := []string{r.Method, r.URL.EscapedPath(), r.URL.RawQuery}
	for _, name := range names {
		canonical = append(canonical, name+":"+values[name])
	}
	signed := strings.Join(names, ";")
	canonical = append(canonical, "", signed, payloadHash)

	const algorithm = "AWS4-HMAC-SHA256"
	scope := []string{at[:len("20060102")], region, "s3", "aws4_request"}
	text := strings.Join([]string{algorithm, at, strings.Join(scope, "/"), hashOf([]byte(strings.Join(canonical, "\n")))}, "\n")
	mac := []byte("AWS4" + k.Secret)
	for _, next := range append(scope, text) { // each result is the key of the next
		h := hmac.New(sha256.New, mac)
		h.Write([]byte(next))
		mac = h.Sum(nil)
	}
	r.Header.Set("Authorization",
		fmt.Sprintf("%s Credential=%s/%s, SignedHeaders=%s, Signature=%x", algorithm, k.ID, strings.Join(scope, "/"), signed, mac))
}

// payloadHash returns the value that represents the request's body in its signature.
func (r request) payloadHash() string {
	if r.isUnhashed {
		return "UNSIGNED-PAYLOAD"
	}
	return hashOf(r.body)
}

func hashOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}
