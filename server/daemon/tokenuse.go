package daemon

import (
	"context"
	"net/http"
	"sync"
	"time"

	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/server/gateway"
	"aergo/server/people"
	"aergo/server/postgres"
)

// tokenUse is a request by a token's holder. A read or a refusal leaves no trace in a ledger, so the daemon
// records these for the audit.
type tokenUse struct {
	token      people.Parent
	repository string
	what       string // the request, without any data: "push master"
	refusal    string // the code of its error, if any
}

// maxHourlyUses limits the records of a token's uses in an hour, and again those of its refusals.
const maxHourlyUses = 100

// recentUses has the uses that were recorded in one hour of the clock.
type recentUses struct {
	mu     sync.Mutex
	hour   time.Time
	counts map[tokenUse]int // also has the two totals of each token
}

// add reports whether a use is the first of its kind in the hour, and within the limit.
func (r *recentUses) add(u tokenUse, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if hour := now.Truncate(time.Hour); !hour.Equal(r.hour) {
		r.hour, r.counts = hour, map[tokenUse]int{}
	}
	total := tokenUse{token: u.token, what: "all " + u.verb()}
	if r.counts[u] > 0 || r.counts[total] == maxHourlyUses {
		return false
	}
	r.counts[u]++
	r.counts[total]++
	return true
}

func (u tokenUse) verb() string {
	if u.refusal != "" {
		return "refuse-token"
	}
	return "use-token"
}

// recordUse records a request and its outcome, unless it has no token. The request goes on if that fails.
func (d *Daemon) recordUse(ctx context.Context, u tokenUse, failed error) {
	if u.token.Person == "" {
		return
	}
	if failed != nil {
		u.refusal = problem.Of(ctx, failed).Code
	}
	if !d.recentUses.add(u, time.Now()) {
		return
	}
	words := "used the token " + u.token.Token + ": " + u.what
	if u.refusal != "" {
		words = "was refused with the token " + u.token.Token + ": " + u.what + " (" + u.refusal + ")"
	}
	err := d.people.Registry().Uses().RecordRepository(context.WithoutCancel(ctx), u.token.Person, u.repository, u.verb(), words)
	if err != nil {
		d.log.Error("tokens", "error", err)
	}
}

// recordKeyUse is like recordUse for a peer, whose key may be that of a token.
func (d *Daemon) recordKeyUse(ctx context.Context, k key.Public, repository, what string, failed error) {
	d.recordUse(ctx, tokenUse{token: d.people.Registry().TokenOfKey(k), repository: repository, what: what}, failed)
}

// recordRequestUse is like recordUse for a request to the gateway. Of reads it records only the refused.
func (d *Daemon) recordRequestUse(r gateway.Report) {
	if r.IsDenied {
		r.Err = repo.ErrNotPermitted // the client may have been told that there is no such repository
	}
	if r.Token != "" && (r.IsDenied || r.Method == http.MethodPost || r.Method == http.MethodPut) {
		token := people.Parent{Person: r.Who.Name, Token: people.TokenID(r.Token)}
		d.recordUse(context.Background(), tokenUse{token: token, repository: r.Repository, what: "HTTP " + r.Route}, r.Err)
	}
}

// recordStatementRefusal is like recordUse for a Postgres client that lacks a right.
func (d *Daemon) recordStatementRefusal(r postgres.Report) {
	if who, err := d.identifyToken(r.Password); err == nil { // authenticate records a token that has ended
		token, name := people.Parent{Person: who.Name, Token: people.TokenID(r.Password)}, d.findDatabase(r.Database)
		use := tokenUse{token: token, repository: name.Repository, what: "Postgres " + r.Verb, refusal: r.Code}
		d.recordUse(context.Background(), use, nil)
	}
}
