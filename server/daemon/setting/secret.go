package setting

import (
	"os"
	"strings"
)

// ReadSecret returns the content of file without trailing newlines, or "" if file is empty. name is the
// setting to blame in errors.
func ReadSecret(name, file string) (string, error) {
	if file == "" {
		return "", nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return "", Invalidf(name, "%v", err)
	}

	secret := strings.TrimRight(string(text), "\r\n")
	if secret == "" {
		return "", Invalidf(name, "%s is empty", file)
	}
	return secret, nil
}
