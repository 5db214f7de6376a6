package s3

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
)

func writeFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	must.Do(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// setEnvironment hides the user's AWS configuration. variables holds alternating names and values.
func setEnvironment(t *testing.T, variables ...string) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	defaults := []string{"HOME", t.TempDir(), "USERPROFILE", t.TempDir(), metadataSwitch, "true"}
	for pair := range slices.Chunk(append(defaults, variables...), 2) {
		t.Setenv(pair[0], pair[1])
	}
}

// grantKeys plays all services that hand out keys. A key's ID tells how it was obtained.
func grantKeys(w http.ResponseWriter, r *http.Request) {
	switch action := r.FormValue("Action"); {
	case action != "":
		_, signer, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		signer, _, _ = strings.Cut(signer, "/")
		fmt.Fprintf(w, `<%[1]sResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><%[1]sResult><Credentials>
			<AccessKeyId>%s-%s</AccessKeyId><SecretAccessKey>s</SecretAccessKey></Credentials></%[1]sResult></%[1]sResponse>`,
			action, signer+r.FormValue("WebIdentityToken"), r.FormValue("RoleArn"))
	case r.Method == http.MethodPut, strings.HasSuffix(r.URL.Path, "/"):
		fmt.Fprint(w, "machine")
	default:
		fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":"s"}`, filepath.Base(r.URL.Path)+r.Header.Get("Authorization"))
	}
}

func TestKeysComeFromTheConfiguredSource(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(grantKeys))
	defer server.Close()
	transport := &http.Transport{DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
		if address != server.Listener.Addr().String() {
			t.Errorf("a request is meant for %s", address)
			return nil, net.ErrClosed
		}
		return net.Dial(network, address)
	}}

	token := writeFile(t, "token")
	credentials := writeFile(t, "[default]\naws_access_key_id=first\n[work]\naws_access_key_id = second\naws_secret_access_key = a/b+c=\n")
	profiles := config
	for name, settings := range map[string]string{
		"role": "role_arn=a\nsource_profile=work", "chain": "role_arn=b\nsource_profile=role", "loop": "role_arn=a\nsource_profile=loop",
		"web": "role_arn=w\nweb_identity_token_file=" + token, "ec2": "role_arn=m\ncredential_source=Ec2InstanceMetadata",
		"env": "role_arn=e\ncredential_source=Environment", "long": "role_arn=a\nsource_profile=work\nduration_seconds=long",
		"quoted": `credential_process="echo" '{"AccessKeyId": "in quotes", "SecretAccessKey": "s"}'`,
		"absent": `credential_process=/no/such/program`, "open": `credential_process="echo`, "sso": "sso_role_name=r",
	} {
		profiles += "[profile " + name + "]\n" + settings + "\n"
	}
	common := []string{
		"AWS_CONFIG_FILE", writeFile(t, profiles), "AWS_SHARED_CREDENTIALS_FILE", credentials,
		"AWS_ENDPOINT_URL_STS", server.URL, "AWS_EC2_METADATA_SERVICE_ENDPOINT", server.URL, "AWS_PROFILE",
	}

	// A case has the expected keys, or "" for an error; the profile; and further variables.
	for _, c := range [][]string{
		{"first ", ""}, {"second a/b+c=", "work"}, {"made s", "tool"}, {"in quotes s", "quoted"},
		{"id secret", "work", "AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "secret"},
		{"id-e s", "env", "AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "secret"},
		{"second-a s", "role"}, {"second-a-b s", "chain"}, {"token-w s", "web"},
		{"token-pod s", "nobody", "AWS_WEB_IDENTITY_TOKEN_FILE", token, "AWS_ROLE_ARN", "pod"},
		{"", "nobody", "AWS_WEB_IDENTITY_TOKEN_FILE", token + "-absent"},
		{"tasktoken s", "nobody", "AWS_CONTAINER_CREDENTIALS_FULL_URI", server.URL + "/task", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token},
		{" ", "nobody"}, {" ", "nobody", metadataSwitch, ""}, {"machine s", "nobody", metadataSwitch, "false"},
		{"machine-m s", "ec2", metadataSwitch, ""}, {"", "ec2"},
		{"", "broken", metadataSwitch, "false"}, {"", "loop"}, {"", "long"}, {"", "absent"}, {"", "open"}, {"", "sso"},
	} {
		setEnvironment(t, slices.Concat(common, c[1:])...)
		source := credentialSource{getenv: os.Getenv, transport: transport, found: accessKeys{ID: "expired", Until: time.Now()}}
		keys, err := source.get(t.Context())
		if err == nil && keys.ID+" "+keys.Secret != c[0] ||
			err != nil && (c[0] != "" || errors.Is(err, os.ErrNotExist) || strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("%q: %+v, %v", c, keys, err)
		}
	}
}

func TestSplitCommand(t *testing.T) {
	for line, want := range map[string][]string{
		`"C:\My Tools\keys.exe"  --team="a b" ''`: {`C:\My Tools\keys.exe`, "--team=a b", ""},
		`/o'neil/my\ keys "say \"a\""`:            {"/o'neil/my keys", `say "a"`},
		`keys 'open`:                              nil,
	} {
		if got := splitCommand(line); !slices.Equal(got, want) {
			t.Errorf("%s: %q", line, got)
		}
	}
}
