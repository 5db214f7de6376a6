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

// Prefix begins the address of a git remote: git+URL, optionally followed by #NAME or #refs/PATH.
const Prefix = "git+"

// Address is a ref of a git remote.
type Address struct{ url, ref string }

// ParseAddress parses an address. It admits only the transports that git has built in, so that an address
// cannot name a program. Its errors quote nothing that could be a secret.
func ParseAddress(text string) (Address, error) {
	remote, ref, _ := strings.Cut(strings.TrimPrefix(text, Prefix), "#")
	if !strings.HasPrefix(ref, "refs/") {
		ref = "refs/aergo/" + cmp.Or(ref, "data")
	}
	if !regexp.MustCompile(`^refs(/\w[\w-]*){2,}$`).MatchString(ref) {
		return Address{}, addressError("the name after # may have only letters, digits, - and _")
	}

	// git's short form USER@HOST:PATH is stored behind ssh://, as npm does.
	checked := remote
	if m := regexp.MustCompile(`^ssh://((?:\w[\w.-]*@)?\w[\w.-]*):(\d*[A-Za-z_.~][^@]*|/[^/].*)$`).FindStringSubmatch(remote); m != nil {
		remote, checked = m[1]+":"+m[2], "ssh://"+m[1]+"/"+m[2]
	}
	u, err := url.Parse(checked)
	if err != nil || !slices.Contains([]string{"https", "http", "ssh", "git", "file"}, u.Scheme) ||
		!strings.HasPrefix(checked, u.Scheme+"://") {
		return Address{}, addressError("its URL must begin with https://, http://, ssh://, git:// or file://")
	}

	_, hasPassword := u.User.Password()
	isPlain := regexp.MustCompile(`^([\w:][\w.:-]*)?$`).MatchString
	switch {
	case hasPassword || u.User != nil && u.Scheme != "ssh" || u.RawQuery != "":
		return Address{}, addressError("it must not contain credentials, because it is stored and displayed")
	case !isPlain(u.Hostname()) || !isPlain(u.User.Username()) || u.Host == "" && u.Scheme != "file":
		return Address{}, addressError("its host is not valid")
	case strings.Trim(u.Path, "/") == "" || strings.ContainsFunc(u.Path, unicode.IsControl):
		return Address{}, addressError("its path is not valid")
	}
	return Address{remote, ref}, nil
}

func addressError(reason string) error {
	return bucket.Reword(bucket.ErrAddress, "invalid git address: "+reason,
		"write it as in aergo clone git+https://example.org/team/prices.git")
}
