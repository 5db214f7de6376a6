package s3

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"aergo/internal/hint"
	"aergo/repo/store/bucket"
)

// Complete fills in the endpoint and region of an address if they are missing. Like Amazon's tools, it takes
// them from the environment, or else from the AWS profile.
func Complete(at bucket.Address, getenv func(string) string) bucket.Address {
	p := profileOf(getenv)
	at.Endpoint = cmp.Or(at.Endpoint, getenv("AWS_ENDPOINT_URL_S3"), getenv("AWS_ENDPOINT_URL"), p["s3.endpoint_url"], p["endpoint_url"])
	at.Region = cmp.Or(at.Region, getenv("AWS_REGION"), getenv("AWS_DEFAULT_REGION"), p["region"])
	return at
}

// profileOf returns the settings of the profile that AWS_PROFILE names, from ~/.aws/config and
// ~/.aws/credentials.
func profileOf(getenv func(string) string) map[string]string {
	name := cmp.Or(getenv("AWS_PROFILE"), "default")
	read := func(variable, file string, sections ...string) map[string]string {
		path := getenv(variable)
		if home := cmp.Or(getenv("HOME"), getenv("USERPROFILE")); path == "" && home != "" {
			path = filepath.Join(home, ".aws", file)
		}
		text, _ := os.ReadFile(path) // the file is optional
		settings := map[string]string{}
		for _, section := range sections {
			maps.Copy(settings, sectionOf(string(text), section))
		}
		return settings
	}

	settings := read("AWS_CONFIG_FILE", "config", name, "profile "+name)
	maps.Copy(settings, read("AWS_SHARED_CREDENTIALS_FILE", "credentials", name))
	return settings
}

// sectionOf returns the settings in one section of an AWS configuration file. A setting that is indented
// below a name without a value gets that name as a prefix, as in s3.endpoint_url.
func sectionOf(text, section string) map[string]string {
	settings, isInside, group := map[string]string{}, false, ""
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		isIndented := line[0] == ' ' || line[0] == '\t'
		for _, comment := range []string{" #", " ;"} {
			line, _, _ = strings.Cut(" "+strings.TrimSpace(line), comment)
		}

		name, value, isSetting := strings.Cut(line, "=")
		name, value = strings.TrimSpace(name), strings.Trim(strings.TrimSpace(value), `"`)
		switch {
		case strings.HasPrefix(name, "["):
			isInside, group = strings.Join(strings.Fields(strings.Trim(name, "[]")), " ") == section, ""
		case !isInside || !isSetting:
		case value == "" && !isIndented:
			group = name + "."
		case isIndented:
			settings[group+name] = value
		default:
			settings[name], group = value, ""
		}
	}
	return settings
}

// accessKeys are the credentials with which requests are signed. The JSON tags match the output of a
// credential_process.
type accessKeys struct {
	ID     string    `json:"AccessKeyId"` // empty for no keys
	Secret string    `json:"SecretAccessKey"`
	Token  string    `json:"SessionToken"`
	Until  time.Time `json:"Expiration"` // zero if the keys do not expire
}

// credentialSource finds keys when they are first needed, and again when they are about to expire.
type credentialSource struct {
	getenv func(string) string

	mu    sync.Mutex
	found accessKeys
}

func (r *credentialSource) get(ctx context.Context) (_ accessKeys, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.found.ID == "" || !r.found.Until.IsZero() && time.Until(r.found.Until) < 5*time.Minute {
		r.found, err = r.find(ctx)
	}
	return r.found, err
}

// find returns the keys from the environment, or else from the profile.
func (r *credentialSource) find(ctx context.Context) (accessKeys, error) {
	k := accessKeys{
		ID:     cmp.Or(r.getenv("AWS_ACCESS_KEY_ID"), r.getenv("AWS_ACCESS_KEY")),
		Secret: cmp.Or(r.getenv("AWS_SECRET_ACCESS_KEY"), r.getenv("AWS_SECRET_KEY")),
		Token:  r.getenv("AWS_SESSION_TOKEN"),
	}
	if k.ID != "" && k.Secret != "" {
		return k, nil
	}

	p := profileOf(r.getenv)
	command := strings.Fields(p["credential_process"])
	if len(command) == 0 {
		return accessKeys{ID: p["aws_access_key_id"], Secret: p["aws_secret_access_key"], Token: p["aws_session_token"]}, nil
	}

	printed, err := exec.CommandContext(ctx, command[0], command[1:]...).Output()
	if err != nil {
		return accessKeys{}, hint.With(fmt.Errorf("the profile's credential_process failed: %w", err),
			"run that command from your AWS configuration by hand to see why it fails")
	}
	k = (accessKeys{})
	if json.Unmarshal(printed, &k) != nil || k.ID == "" { // the error might quote a secret
		return accessKeys{}, hint.With(errors.New("the profile's credential_process printed no credentials"),
			"run that command from your AWS configuration by hand to see why it fails")
	}
	return k, nil
}
