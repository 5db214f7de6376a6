package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"aergo/internal/hint"
)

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
	getenv    func(string) string // must be the process's environment, which the library reads too
	transport *http.Transport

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

// find returns the keys from the environment, the profile or the platform, or no keys. Unlike the library's
// chain, it stops at a source that fails, and so never acts under another identity than the configured one.
func (r *credentialSource) find(ctx context.Context) (accessKeys, error) {
	if keys := environmentKeys(); keys.ID != "" && profileOf(r.getenv)["credential_source"] != "Environment" {
		return keys, nil
	}
	if keys, err := r.profileKeys(ctx, profileName(r.getenv), nil); err != nil || keys.ID != "" {
		return keys, err
	}
	return r.platformKeys(ctx, strings.EqualFold(r.getenv(metadataSwitch), "false"))
}

// metadataSwitch is the variable that allows ("false") or forbids ("true") asking the metadata service.
const metadataSwitch = "AWS_EC2_METADATA_DISABLED"

const credentialsHint = "check your AWS configuration; see aergo help object-stores"

func keysOf(v credentials.Value) accessKeys {
	if v.SecretAccessKey == "" {
		return accessKeys{}
	}
	return accessKeys{v.AccessKeyID, v.SecretAccessKey, v.SessionToken, v.Expiration}
}

func environmentKeys() accessKeys {
	v, _ := new(credentials.EnvAWS).RetrieveWithCredContext(nil) // never fails
	return keysOf(v)
}

// profileKeys returns the keys of a profile. via lists the profiles that have led to it by source_profile. A
// profile that is reached again gives its own keys, without its role.
func (r *credentialSource) profileKeys(ctx context.Context, name string, via []string) (accessKeys, error) {
	p := readProfile(r.getenv, name)
	switch {
	case p["role_arn"] != "" && p["web_identity_token_file"] != "":
		return r.webIdentityKeys(ctx, p)
	case p["role_arn"] != "" && p["source_profile"]+p["credential_source"] != "" && !slices.Contains(via, name):
		return r.assumeRole(ctx, p, append(via, name))
	case p["credential_process"] != "":
		return processKeys(ctx, p["credential_process"])
	case p["aws_access_key_id"] == "" && p["sso_role_name"] != "":
		return retrieveKeys(ctx, "single sign-on", &credentials.FileAWSCredentials{Profile: name}, r.transport)
	}
	return accessKeys{ID: p["aws_access_key_id"], Secret: p["aws_secret_access_key"], Token: p["aws_session_token"]}, nil
}

func (r *credentialSource) assumeRole(ctx context.Context, p profile, via []string) (accessKeys, error) {
	role := "role " + p["role_arn"]
	seconds, err := strconv.Atoi(cmp.Or(p["duration_seconds"], "3600"))
	if err != nil {
		return accessKeys{}, hint.With(fmt.Errorf("%s: duration_seconds is not a number", role), credentialsHint)
	}

	var source accessKeys
	switch p["credential_source"] {
	case "":
		source, err = r.profileKeys(ctx, p["source_profile"], via)
	case "Environment":
		source = environmentKeys()
	case "EcsContainer":
		source, err = r.platformKeys(ctx, false)
	case "Ec2InstanceMetadata":
		source, err = r.platformKeys(ctx, !strings.EqualFold(r.getenv(metadataSwitch), "true"))
	}
	if err != nil {
		return accessKeys{}, err
	}
	if source.ID == "" {
		return accessKeys{}, hint.With(fmt.Errorf("%s: its source has no credentials", role), credentialsHint)
	}

	endpoint, region := r.findTokenService()
	return retrieveKeys(ctx, role, &credentials.STSAssumeRole{STSEndpoint: endpoint, Options: credentials.STSAssumeRoleOptions{
		AccessKey: source.ID, SecretKey: source.Secret, SessionToken: source.Token, Location: region, DurationSeconds: seconds,
		RoleARN: p["role_arn"], RoleSessionName: cmp.Or(p["role_session_name"], "aergo"), ExternalID: p["external_id"],
	}}, r.transport)
}

// webIdentityKeys exchanges the token that the environment or p names. One of them must name a token.
func (r *credentialSource) webIdentityKeys(ctx context.Context, p profile) (accessKeys, error) {
	var iam credentials.IAM
	iam.Endpoint, _ = r.findTokenService()
	iam.EKSIdentity.TokenFile = p["web_identity_token_file"]
	iam.EKSIdentity.RoleARN, iam.EKSIdentity.RoleSessionName = p["role_arn"], p["role_session_name"]
	return retrieveKeys(ctx, "the web identity", &iam, r.transport)
}

// platformKeys returns the keys of a pod, container or machine. credentials.IAM reads the same variables in
// the same order, but asks the metadata service whenever none is set.
func (r *credentialSource) platformKeys(ctx context.Context, mayAskMetadata bool) (accessKeys, error) {
	direct := r.transport.Clone()
	direct.Proxy, direct.DisableKeepAlives = nil, true // the services are local, and send keys in clear

	switch {
	case r.getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		return r.webIdentityKeys(ctx, nil)
	case r.getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "", r.getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "":
		return retrieveKeys(ctx, "the container", &credentials.IAM{}, direct)
	case mayAskMetadata:
		endpoint := cmp.Or(r.getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), profileOf(r.getenv)["ec2_metadata_service_endpoint"])
		return retrieveKeys(ctx, "the metadata service", &credentials.IAM{Endpoint: strings.TrimSuffix(endpoint, "/")}, direct)
	}
	return accessKeys{}, nil
}

// findTokenService returns the service that grants roles (STS). A store's address has no say in that, since
// it may come from somebody else.
func (r *credentialSource) findTokenService() (endpoint, region string) {
	p := profileOf(r.getenv)
	region = cmp.Or(r.getenv("AWS_REGION"), r.getenv("AWS_DEFAULT_REGION"), p["region"], "us-east-1")
	amazon := "https://sts." + region + ".amazonaws.com"
	if strings.HasPrefix(region, "cn-") {
		amazon += ".cn"
	}
	return cmp.Or(r.getenv("AWS_ENDPOINT_URL_STS"), r.getenv("AWS_ENDPOINT_URL"), p["endpoint_url"], amazon), region
}

func retrieveKeys(ctx context.Context, source string, from credentials.Provider, transport *http.Transport) (accessKeys, error) {
	client := &http.Client{
		Transport: transport, Timeout: patience,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	v, err := from.RetrieveWithCredContext(&credentials.CredContext{Context: ctx, Client: client})
	keys := keysOf(v)
	if err != nil || keys.ID == "" {
		reason := cmp.Or(err, errors.New("the answer has none")).Error() // not wrapped: no file of the repository is missing
		return accessKeys{}, hint.With(fmt.Errorf("no credentials from %s: %s", source, reason), credentialsHint)
	}
	return keys, nil
}
