package cli

import (
	"os/user"
	"strconv"

	"aergo/repo/durable"
)

// ParseGroup returns the number of a Unix group that was typed by name or by number.
func ParseGroup(command, typed string) (int, error) {
	if typed == "" {
		return durable.KeepGroup, nil
	}

	number := typed
	if g, err := user.LookupGroup(typed); err == nil {
		number = g.Gid
	}
	n, err := strconv.ParseUint(number, 10, 31)
	if err != nil {
		return 0, Usagef("run id to list your groups; give a group from a directory service, such as LDAP, by its number",
			"%s: unknown group %q", command, typed)
	}
	return int(n), nil
}
