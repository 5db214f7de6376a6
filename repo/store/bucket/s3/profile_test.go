package s3

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/repo/store/bucket"
)

// fakeEnv returns a getenv function for a user with the given files in ~/.aws. variables holds alternating
// names and values.
func fakeEnv(t *testing.T, config, credentials string, variables ...string) func(string) string {
	all := map[string]string{"HOME": t.TempDir()}
	folder := filepath.Join(all["HOME"], ".aws")
	must.Do(t, os.Mkdir(folder, 0o700))
	must.Do(t, os.WriteFile(filepath.Join(folder, "config"), []byte(config), 0o600))
	must.Do(t, os.WriteFile(filepath.Join(folder, "credentials"), []byte(credentials), 0o600))
	for i := 0; i < len(variables); i += 2 {
		all[variables[i]] = variables[i+1]
	}
	return func(name string) string { return all[name] }
}

const config = "\ufeff[default]\r\nregion = eu-west-1 # Ireland\r\n\r\n" + `
[profile  work]
;region = none
s3 =
    endpoint_url = http://s3.example:9000
    region = nested
region=eu-central-1
[profile tool]
credential_process = echo {"Version":1,"AccessKeyId":"made","SecretAccessKey":"s","Expiration":"2000-01-01T00:00:00Z"}
[profile broken]
credential_process = echo hunter2
`

func TestRegionAndServerOfTheProfile(t *testing.T) {
	for _, c := range []struct {
		variables   []string
		typed, want bucket.Address
	}{
		{want: bucket.Address{Region: "eu-west-1"}},
		{variables: []string{"AWS_PROFILE", "work"}, want: bucket.Address{Region: "eu-central-1", Endpoint: "http://s3.example:9000"}},
		{variables: []string{"AWS_PROFILE", "nobody"}},
		{variables: []string{"AWS_REGION", "said"}, want: bucket.Address{Region: "said"}},
		{variables: []string{"AWS_REGION", "said"}, typed: bucket.Address{Region: "typed"}, want: bucket.Address{Region: "typed"}},
	} {
		if got := Complete(c.typed, fakeEnv(t, config, "", c.variables...)); got != c.want {
			t.Errorf("with %q: %+v", c.variables, got)
		}
	}
}

func TestKeys(t *testing.T) {
	const credentials = "[default]\naws_access_key_id=first\n[work]\naws_access_key_id = second\naws_secret_access_key = a/b+c=\n"
	for want, variables := range map[string][]string{
		"first ":        nil,
		"second a/b+c=": {"AWS_PROFILE", "work"},
		"id secret":     {"AWS_PROFILE", "work", "AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "secret"},
		"made s":        {"AWS_PROFILE", "tool"},
		" ":             {"AWS_PROFILE", "nobody"},
	} {
		ring := credentialSource{getenv: fakeEnv(t, config, credentials, variables...)}
		if k, err := ring.get(t.Context()); err != nil || k.ID+" "+k.Secret != want {
			t.Errorf("with %q: %+v, %v", variables, k, err)
		}
	}

	ring := credentialSource{getenv: fakeEnv(t, config, "", "AWS_PROFILE", "broken"), found: accessKeys{ID: "expired", Until: time.Now()}}
	if _, err := ring.get(t.Context()); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("a process that prints no keys: %v", err)
	}
}

// The values come from the "GET Object" example in Amazon's documentation of the signature scheme.
func TestSignature(t *testing.T) {
	r, err := http.NewRequest(http.MethodGet, "https://examplebucket.s3.amazonaws.com/test.txt", nil)
	must.Do(t, err)
	r.Header.Set("Range", "bytes=0-9")

	k := accessKeys{ID: "example", Secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}
	k.sign(r, hashOf(nil), "us-east-1", time.Date(2013, 5, 24, 0, 0, 0, 0, time.UTC))
	if got := r.Header.Get("Authorization"); !strings.HasSuffix(got, "=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41") {
		t.Errorf("the header is %s", got)
	}
}
