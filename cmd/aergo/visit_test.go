package main

import (
	"errors"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
)

// cmdVisit requests an address with the story's HTTP client, which keeps cookies, and prints the response.
// With fields, JSON or a file it sends a same-origin POST request:
// visit ADDRESS [FIELD=VALUE... | JSON | @FILE]
func cmdVisit(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) == 0 {
		ts.Fatalf("usage: visit ADDRESS [FIELD=VALUE...]")
	}
	browser := &storyOf(ts).browser
	if browser.Jar == nil {
		browser.Jar, _ = cookiejar.New(nil) // never fails with nil options
	}
	method, form := http.MethodGet, url.Values{}
	for _, field := range args[1:] {
		name, value, _ := strings.Cut(field, "=")
		method = http.MethodPost
		form.Add(name, value)
	}
	body, kind := form.Encode(), "application/x-www-form-urlencoded"
	if len(args) == 2 && strings.HasPrefix(args[1], "{") {
		body = args[1]
	}
	if len(args) == 2 && strings.HasPrefix(args[1], "@") {
		body, kind = ts.ReadFile(args[1][1:]), "application/octet-stream"
	}
	r, err := http.NewRequestWithContext(storyOf(ts).ctx, method, args[0], strings.NewReader(body))
	ts.Check(err)
	r.Header.Set("Content-Type", kind)
	r.Header.Set("Sec-Fetch-Site", "same-origin")
	answer, err := browser.Do(r)
	ts.Check(err)
	defer answer.Body.Close()
	_, err = io.Copy(ts.Stdout(), answer.Body)
	ts.Check(err)
	if failed := answer.StatusCode >= http.StatusBadRequest; failed != neg {
		ts.Fatalf("%s is answered %s", args[0], answer.Status)
	}
}

// cmdAwaitPage refetches a page until it matches, to wait for a daemon's background work: await-page ADDRESS
// REGEXP
func cmdAwaitPage(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: await-page ADDRESS REGEXP")
	}
	want, err := regexp.Compile("(?m)" + args[1])
	ts.Check(err)
	again := time.NewTicker(100 * time.Millisecond)
	defer again.Stop()

	for timeout := time.After(2 * time.Minute); ; {
		answer, err := storyOf(ts).browser.Get(args[0])
		ts.Check(err)
		page, err := io.ReadAll(answer.Body)
		ts.Check(errors.Join(err, answer.Body.Close()))
		if want.Match(page) {
			return
		}
		select {
		case <-again.C:
		case <-timeout:
			ts.Fatalf("%s does not match within 2 minutes:\n%s", args[1], page)
		}
	}
}
