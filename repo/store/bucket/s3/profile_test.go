package s3

import (
	"os"
	"path/filepath"
	"testing"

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
