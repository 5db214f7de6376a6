package agent

import (
	"net/url"
	"strings"
	"testing"

	"aergo/contract/lang"
)

func TestBadSettingsAreRefusedWithReasonAndWithoutSecrets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.write("stock.db", "")
	w.write("short", "1234")
	const (
		on   = "[job.a]\non = 'tally.Rung'\n"
		mail = on + "mail.server = 'smtp://127.0.0.1'\nmail.from = 'a@example.org'\nmail.subject = 's'\n"
		ldap = on + "ldap.url = 'ldap://127.0.0.1'\nldap.base = 'dc=example'\n"
		sql  = on + "sql.database = 'stock.db'\n"
	)

	for _, c := range [][2]string{
		{"", "no job is defined"},
		{"[job.a]\nonn = 1", "unknown setting job.a.onn"},
		{"[job.'A b']", "lowercase letters"},
		{"[job.a]\nevery = 60", "whole seconds"},
		{"delay = 30\n" + on, "delay must be at least a second"},
		{on + "every = '1h'", "exactly one trigger: on"},
		{on, "the job does nothing"},
		{"identity = 'nobody'\n" + on + "answer = 'tally.note(1)'", "nobody"},
		{"[job.a]\non = 'tally.Rang'\nanswer = 'tally.note(1)'", "has no event Rang; its events are Rung, Noted"},
		{on + "answer = 'tally.note'", "must have the format"},
		{on + "answer = 'tally.note(words)'", "must have the format"},
		{on + "answer = 'tally.nope()'", "has no function nope"},
		{on + "answer = 'tally.note(1, 2)'", "the function is tally.note(words)"},
		{on + "answer = 'tally.note({word})'", "unknown placeholder {word}; available are {words}, {1}"},
		{on + "answer = 'tally.note({@result})'", "unknown placeholder {@result}"},
		{on + "answer = 'tally.note({env:RATES_TOKEN})'", "is a secret"},
		{on + "http.url = 'https://{words}/'", "values may appear only after"},
		{on + "http.url = 'https://127.0.0.1{words}'", "values may appear only after"},
		{on + "http.url = 'https://127.0.0.1:{words}/'", "values may appear only after"},
		{on + "http.url = '{words}'", "values may appear only after"},
		{on + "http.url = 'http://example.org/?key={env:RATES_TOKEN}'", "secrets can only be sent over https"},
		{on + "http.url = 'http://example.org/?key={file:short}'", "secrets can only be sent over https"},
		{on + "http.url = 'https://127.0.0.1/{env:NONE}'", "{env:NONE} is empty"},
		{on + "http.url = 'https://127.0.0.1'\nhttp.headers.'a b' = 'c'", "not a header name"},
		{on + "webhook = {url = 'https://127.0.0.1', secret = 'open sesame'}", "keep secrets out of this file"},
		{mail + "mail.to = '{words}'", "mail.domains"},
		{mail + "mail.to = 'a@{words}.example.org'", "mail.domains"},
		{ldap + "ldap.filter = 'uid={words}'", "ldap.filter"},
		{ldap + "ldap.filter = '(uid={words})'\nldap.attributes = ['userPassword']", "must not include passwords"},
		{sql + `sql.query = "SELECT '{words}'"`, "without quotes"},
		{sql + "sql.execute = 'DELETE FROM t'", "sql.done"},
		{on + "sql = {database = 'none.db', query = 'SELECT 1'}", "sql.database"},
		{on + "sql = {database = 'postgres://a:sesame@127.0.0.1/b', query = 'SELECT 1'}", "use sql.password"},
		{"listen = '0.0.0.0:1'\n[job.a]\nsignin = true\nanswer = 'a.b()'\noidc = {issuer = 'https://127.0.0.1', client = 'c'}", "loopback"},
	} {
		if err := w.trySettings(c[0]); err == nil || !strings.Contains(err.Error(), c[1]) || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%s\nwant %q, got %v", c[0], c[1], err)
		}
	}

	w.api = w.Clone("shop", "clone", "ada")
	if err := w.trySettings(on + "answer = 'tally.note(1)'"); err == nil || !strings.Contains(err.Error(), `remote = "origin"`) {
		t.Errorf("in a clone: %v", err)
	}
}

func TestAnswerArgumentsAreConvertedToParameterTypes(t *testing.T) {
	result, _ := decodeJSON([]byte(`{"n":1.5e-7,"one":[{"a":"12"}],"two":[{"a":1},{"a":2}],"none":[],"nil":null}`))
	for _, c := range [][3]string{
		{"{@result.n}", "decimal", "0.00000015"}, {"{@result.one.a}", "any", `"12"`}, {"{@result.one.a}", "integer", "12"},
		{"{@result.one.a}", "list", `["12"]`}, {"{@result.two.2.a}", "text", `"2"`}, {"{@result.nil}", "text", "null"},
		{"'it''s, {{x} {@result.two.1}'", "text", `"it's, {x} {\"a\":1}"`}, {"TRUE", "any", "true"}, {"-1.50", "decimal", "-1.50"},
		{"{@result.two.a}", "text", "2 are found"}, {"{@result.none.a}", "text", "nothing is found"},
		{"{@result.two.3}", "text", "there is no result.two.3"}, {"{@result.n}", "integer", "x of c.f is no integer"},
		{"'" + strings.Repeat("x", maxCallBytes) + "'", "text", "has more than"},
	} {
		parsed, err := new(jobSettings).parseCall("answer", "c.f("+c[0]+")")
		if err != nil {
			t.Fatal(err)
		}
		got, err := parsed.encodeLine(&lang.Function{Parameters: []lang.Column{{Name: "x", Type: c[1]}}}, values{"@result": result})
		if err == nil && got != `{"args":[`+c[2]+`],"call":"c.f"}` || err != nil && !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%.50s as %s: got %s, %v", c[0], c[1], got, err)
		}
	}
}

// FuzzAddress checks that no substituted value can change the host of an accepted URL template, or the number
// of segments in its path.
func FuzzAddress(f *testing.F) {
	for _, v := range []string{"a", "..", "@other", "a/b", "a?b#c", "%2e%2e", ""} {
		f.Add("https://example.org/a/{v}?q={v}", v)
		f.Add("https://example.org{v}", v)
	}
	f.Fuzz(func(t *testing.T, typed, v string) {
		_, _ = new(jobSettings).parseCall("answer", typed)
		w := webRequest{address: parsePattern(typed)}
		host, err := w.host()
		if err != nil {
			return
		}

		filled, err := w.fillAddress(values{"v": v})
		plain, _ := url.Parse(w.address.withPlaceholder("x"))
		if u, bad := url.Parse(filled); err == nil && bad == nil && (u.Host != host.Host || u.Scheme != host.Scheme ||
			!strings.Contains(typed, "%") && strings.Count(u.Path, "/") != strings.Count(plain.Path, "/")) {
			t.Errorf("%q with %q is %q", typed, v, filled)
		}
	})
}
