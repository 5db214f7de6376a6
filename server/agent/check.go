package agent

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Check checks the settings against the ledger: its remotes, the events and functions of its contracts, and
// the key that signs.
func (a *Agent) Check(ctx context.Context) error {
	s := a.Settings
	if err := a.checkRemote(ctx); err != nil {
		return err
	}
	l, err := a.open(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = l.Close() }()

	for _, j := range s.jobs {
		if err := j.check(ctx, l); err != nil {
			return s.invalidf(fmt.Errorf("job %s: %w", j.name, err))
		}
	}
	if !slices.ContainsFunc(s.jobs, func(j *jobSettings) bool { return j.answer != nil || j.failure != nil }) {
		return nil
	}

	// Sign an empty batch to test the key, so that the agent does not perform an action and then find that it
	// cannot write the result to the ledger.
	l.request.Each, l.request.Hold = true, true
	_, err = l.SubmitLines(ctx, strings.NewReader(""), l.request)
	return err
}

// checkRemote requires the setting remote if the repository has remotes. The agent does not guess which
// branch to follow: a clone's local branch is not final, and answers written there are invisible to others.
func (a *Agent) checkRemote(ctx context.Context) error {
	api, err := a.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = api.Close() }()

	remotes, err := api.Remotes(ctx)
	if err == nil && a.Settings.Remote == nil && len(remotes) > 0 {
		return a.Settings.invalidf(fmt.Errorf(`choose which repository to follow: remote = "%s", or remote = "" for this one`, remotes[0].Name))
	}
	return err
}

func (j *jobSettings) check(ctx context.Context, l *ledger) error {
	for _, c := range []*call{j.answer, j.failure} {
		if c == nil {
			continue
		}
		if _, err := l.resolveFunction(ctx, c); err != nil {
			return err
		}
	}

	known, err := j.placeholderNames(ctx, l)
	if err != nil {
		return err
	}
	for _, u := range j.uses {
		available := slices.Clone(known)
		switch {
		case u.setting == "failure":
			available = append(available, "@error")
		case u.setting == "answer" && j.hasResult():
			available = append(available, "@result")
		}

		name, _, _ := strings.Cut(u.name, ".")
		if !slices.Contains(available, name) {
			return fmt.Errorf("%s: unknown placeholder {%s}; available are {%s}", u.setting, name, strings.Join(available, "}, {"))
		}
	}
	return nil
}

func (j *jobSettings) hasResult() bool {
	return j.HTTP != nil || j.LDAP != nil || j.OIDC != nil || j.SQL != nil
}

// placeholderNames returns the names of the values that a job's trigger provides.
func (j *jobSettings) placeholderNames(ctx context.Context, l *ledger) ([]string, error) {
	switch {
	case j.SignIn:
		return []string{"@hash", "@source"}, nil
	case j.Every != 0:
		return []string{"@id", "@time", "@millis", "@missed", "@source"}, nil
	}

	offered, err := l.interfaceAt(ctx, j.contract, l.head.ID)
	if err != nil {
		return nil, fmt.Errorf("on %s: %w", l.request.Branch, err)
	}

	var names, numbers, others []string
	for _, e := range offered.Events() {
		others = append(others, e.Name)
		if e.Name != j.event {
			continue
		}
		for i, name := range e.Names {
			if name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
			if i == len(numbers) {
				numbers = append(numbers, strconv.Itoa(i+1))
			}
		}
	}

	switch {
	case len(others) == 0:
		return nil, fmt.Errorf("contract %s emits no events", j.contract)
	case !slices.Contains(others, j.event):
		return nil, fmt.Errorf("contract %s has no event %s; its events are %s", j.contract, j.event, strings.Join(others, ", "))
	}
	return slices.Concat(names, numbers, []string{"@id", "@place", "@time", "@millis", "@source"}), nil
}
