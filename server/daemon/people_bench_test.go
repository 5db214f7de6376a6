package daemon

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/server/people"
	"aergo/server/people/dirsync"
)

// The size of the measured company.
const (
	benchPeople       = 1000
	benchTeams        = 50
	benchRepositories = 500
)

func benchTeam(n int) string { return fmt.Sprint("team", n%benchTeams) }

// timings is a list of request latencies.
type timings []time.Duration

func (t *timings) timeRequest(v *visitor) {
	began := time.Now()
	v.Wants(200, "", "/api/v1/repositories/r0/-/get?table=t&key=from+r0", nil)
	*t = append(*t, time.Since(began))
}

func (t timings) report(b *testing.B, when string) {
	slices.Sort(t)
	b.ReportMetric(float64(t[len(t)/2].Microseconds()), when+"-median-µs")
	b.ReportMetric(float64(t[len(t)*99/100].Microseconds()), when+"-p99-µs")
}

func timeRequests(v *visitor, requests int) (t timings) {
	for range requests {
		t.timeRequest(v)
	}
	return t
}

// largeCompany starts a host whose repositories each grant write access to three teams. Every tenth also lets
// everyone read.
func largeCompany(b *testing.B) *company {
	c := &company{world: newWorld(b)}
	c.registry = people.Open(c.root, people.Options{})
	c.d = c.start(func(o *Options) {
		o.Settings.Gateway, o.Settings.Postgres, o.Settings.LogLevel = "127.0.0.1:0", "127.0.0.1:0", "warn"
	})

	for n := range benchRepositories {
		grants := []directory.Change{}
		for i := range 3 {
			grants = append(grants, directory.Change{
				Grant: &directory.Grant{Subject: "role:" + benchTeam(n+7*i), Pattern: "*", May: directory.Write},
			})
		}
		if n%10 == 0 {
			grants = append(grants, directory.Change{Grant: &directory.Grant{Subject: "role:" + people.Everyone, Pattern: "*", May: directory.Read}})
		}
		c.init(fmt.Sprint("r", n))
		c.changeDirectory(fmt.Sprint("r", n), grants...)
	}
	return c
}

// BenchmarkRevoke revokes one person in each round, while another person repeatedly reads a row.
func BenchmarkRevoke(b *testing.B) {
	c := largeCompany(b)
	owner := c.visitor()
	var err error
	owner.Token, err = TokensOf(c.root).Add(repotest.Identity("ada"))
	must.Do(b, err)
	nobody := timeRequests(owner, 2000)

	var staff []*visitor
	for n := range benchPeople {
		staff = append(staff, c.hire(fmt.Sprint("p", n), benchTeam(n), benchTeam(n+1+n/benchTeams)))
	}
	last, err := c.registry.Last()
	must.Do(b, err)
	_, err = dirsync.Await(b.Context(), c.registry, last)
	must.Do(b, err)
	c.awaitDirectorySync()
	quiet := timeRequests(staff[0], 2000)

	var meanwhile timings
	var refused, cut, followed time.Duration // the maximum of each
	for n := 1; b.Loop(); n++ {
		c.connectAs(staff[n], "r0")

		began := time.Now()
		done := c.do(people.Request{Verb: people.Revoke, Person: fmt.Sprint("p", n)})
		staff[n].Wants(401, "", accountAPI, nil)
		refused = max(refused, time.Since(began))

		for report := (dirsync.Report{}); report.Followed < done.N || c.d.postgresConnections() > 0; {
			if c.d.postgresConnections() > 0 {
				cut = max(cut, time.Since(began))
			}
			meanwhile.timeRequest(staff[0])
			report, err = dirsync.ReadReport(c.registry)
			must.Do(b, err)
		}
		followed = max(followed, time.Since(began))
	}

	nobody.report(b, "no-people")
	quiet.report(b, "quiet")
	meanwhile.report(b, "meanwhile")
	b.ReportMetric(refused.Seconds()*1000, "refused-ms")
	b.ReportMetric(cut.Seconds()*1000, "cut-ms")
	b.ReportMetric(followed.Seconds()*1000, "ledgers-ms")
}

// BenchmarkTenThousand measures removing a person from a team, revoking a person and reading the audit trail,
// on a host whose only repository lists 10,000 people. The Directory has a separate block for each of the
// last 100.
func BenchmarkTenThousand(b *testing.B) {
	c := newCompany(b, nil)
	must.Do(b, c.d.Stop(b.Context()))
	var staff []*visitor
	for n := range 10_000 {
		if n == 9900 {
			c.open(nil)
			_, err := dirsync.Await(b.Context(), c.registry, 2*9900)
			must.Do(b, err)
		}
		staff = append(staff, c.hire(fmt.Sprint("p", n), "finance"))
		if n >= 9900 {
			staff[n].Wants(200, "", shopAPI+"status", nil)
		}
	}
	admin := c.hire("adam", people.Admins)
	c.awaitDirectorySync()

	longest := map[string]time.Duration{}
	measure := func(name string, fn func()) {
		began := time.Now()
		fn()
		longest[name] = max(longest[name], time.Since(began))
	}
	for n := 0; b.Loop(); n += 2 {
		measure("leave-ms", func() {
			c.do(people.Request{Verb: people.Leave, Person: fmt.Sprint("p", n), Teams: []string{"finance"}})
			staff[n].Wants(404, "", shopAPI+"status", nil)
		})
		measure("revoke-ms", func() {
			c.do(people.Request{Verb: people.Revoke, Person: fmt.Sprint("p", n+1)})
			staff[n+1].Wants(401, "", shopAPI+"status", nil)
		})
		measure("directory-ms", func() { c.awaitDirectorySync() })
		measure("audit-ms", func() { admin.Wants(200, "was revoked", "/api/v1/audit?who=p1", nil) })
	}
	for name, took := range longest {
		b.ReportMetric(took.Seconds()*1000, name)
	}
}
