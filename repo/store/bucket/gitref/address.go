package gitref

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"aergo/repo/store/bucket"
)

// Prefix begins the address of a git remote: git+URL, optionally followed by #BRANCH or #refs/PATH.
const Prefix = "git+"

const (
	branchPrefix  = "refs/heads/"
	defaultBranch = "aergo"
)

// Address is a ref of a git remote.
type Address struct {
	url, ref string
	// hidden is the ref that aergo 0.5 means by the address, if that is another. It is used if it exists.
	hidden string
}

// ParseAddress parses an address. It admits only the transports that git has built in, so that an address
// cannot name a program. Its errors quote nothing that could be a secret.
func ParseAddress(text string) (Address, error) {
	remote, name, _ := strings.Cut(strings.TrimPrefix(text, Prefix), "#")
	at := Address{url: remote, ref: name}
	if !strings.HasPrefix(name, "refs/") {
		at.ref, at.hidden = branchPrefix+cmp.Or(name, defaultBranch), "refs/aergo/"+cmp.Or(name, "data")
	}
	if !regexp.MustCompile(`^refs(/\w[\w-]*(\.[\w-]+)*){2,}$`).MatchString(at.ref) || strings.Contains(at.ref+"/", ".lock/") {
		return Address{}, addressError("the name after # may have only letters, digits, dots, - and _")
	}

	// git's short form USER@HOST:PATH is stored behind ssh://, as npm does.
	checked := remote
	if m := regexp.MustCompile(`^ssh://((?:\w[\w.-]*@)?\w[\w.-]*):(\d*[A-Za-z_.~][^@]*|\d+-[^@]*|/[^/].*)$`).FindStringSubmatch(remote); m != nil {
		at.url, checked = m[1]+":"+m[2], "ssh://"+m[1]+"/"+m[2]
	}
	u, err := url.Parse(checked)
	if err != nil || !slices.Contains([]string{"https", "http", "ssh", "git", "file"}, u.Scheme) ||
		!strings.HasPrefix(checked, u.Scheme+"://") {
		return Address{}, addressError("its URL must begin with https://, http://, ssh://, git:// or file://")
	}

	_, hasPassword := u.User.Password()
	switch user := u.User.Username(); {
	case hasPassword || u.Scheme != "ssh" && isToken(user) || u.RawQuery != "":
		return Address{}, bucket.Reword(bucket.ErrAddress, "invalid git address: it must not contain credentials, because it is stored and displayed",
			"leave them out, and give them to a credential helper; see git help credentials")
	case !regexp.MustCompile(`^([\w:][\w.:-]*)?$`).MatchString(u.Hostname()) || u.Host == "" && u.Scheme != "file":
		return Address{}, addressError("its host is not valid")
	case !regexp.MustCompile(`^(\w[\w.+@-]*)?$`).MatchString(user):
		return Address{}, addressError("its user name is not valid")
	case strings.Trim(u.Path, "/") == "" || strings.ContainsFunc(u.Path, unicode.IsControl):
		return Address{}, addressError("its path is not valid")
	}
	return at, nil
}

// isToken reports whether the user name of a URL is an access token, which hosts take in that place.
func isToken(user string) bool {
	return regexp.MustCompile(`^(gh[opsur]_|github_pat_|gl[a-z]{2,5}-[\w.-]{20}|hf_\w{30}|AT[ABC][BT]T?\w{20})|[A-Za-z0-9]{32}`).MatchString(user)
}

func addressError(reason string) error {
	return bucket.Reword(bucket.ErrAddress, "invalid git address: "+reason,
		"write it as in aergo clone git+https://example.org/team/prices.git")
}
