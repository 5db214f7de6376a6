package aergo_test

const module = "aergo"

// machinery is where the rooms are that every test may import, and nothing else.
const machinery = "internal/test/"

// randomness reads its number from the environment.
const randomness = machinery + "random"

// room is what one package may import, from the top of the house down.
type room struct {
	path string
	// below lists the rooms that it may import. Each stands further down in the house.
	below []string
	// outside lists modules that are not ours.
	outside []string
	// tests lists what its tests may import besides: rooms and modules.
	tests []string
}

const (
	billy    = "github.com/go-git/go-billy/v5"
	zstd     = "github.com/klauspost/compress"
	ed25519  = "github.com/oasisprotocol/curve25519-voi"
	leveldb  = "github.com/syndtr/goleveldb"
	unix     = "golang.org/x/sys"
	cobra    = "github.com/spf13/cobra"
	pflag    = "github.com/spf13/pflag"
	lipgloss = "github.com/charmbracelet/lipgloss"
	ansi     = "github.com/charmbracelet/x/ansi"
	term     = "github.com/charmbracelet/x/term"
	termenv  = "github.com/muesli/termenv"

	lineEditor = "golang.org/x/term"

	script   = "github.com/rogpeppe/go-internal"
	sqlite   = "github.com/ncruces/go-sqlite3"
	libp2p   = "github.com/libp2p/go-libp2p"
	chromedp = "github.com/chromedp"
	pubsub   = "github.com/libp2p/go-libp2p-pubsub"
	multi    = "github.com/multiformats/go-multiaddr"
	mstream  = "github.com/multiformats/go-multistream"
	quic     = "github.com/quic-go/quic-go"
	toml     = "github.com/BurntSushi/toml"
	metrics  = "github.com/prometheus/client_golang"
	sumdb    = "golang.org/x/mod/sumdb"
	btree    = "github.com/tidwall/btree"
	circl    = "github.com/cloudflare/circl"
	xtext    = "golang.org/x/text/unicode/norm"
	jsontext = "github.com/go-json-experiment/json/jsontext"

	encodings = "golang.org/x/text/encoding"
	transform = "golang.org/x/text/transform"
	excelize  = "github.com/xuri/excelize/v2"
	parquet   = "github.com/parquet-go/parquet-go"
	pgx       = "github.com/jackc/pgx/v5"
	openid    = "github.com/coreos/go-oidc/v3"
	oauth2    = "golang.org/x/oauth2"
	ldap      = "github.com/go-ldap/ldap/v3"
	minio     = "github.com/minio/minio-go/v7"
)

// house is the map: imports run downwards only.
func house() []room {
	return append(testRooms(), []room{
		{
			// The program: its tree of commands, and nothing of what they do.
			path: "cmd/aergo",
			below: []string{
				"cmd/aergo/hooks", "cmd/aergo/proposals", "cmd/aergo/staff", "cmd/aergo/drafts", "cmd/aergo/habit", "cmd/aergo/care", "cmd/aergo/contracts", "cmd/aergo/files", "cmd/aergo/history", "cmd/aergo/merges", "cmd/aergo/share", "cmd/aergo/tables", "cmd/aergo/sqlcommand", "cmd/aergo/network", "cmd/aergo/cli", "cmd/aergo/ui", "cmd/aergo/demo", "net/problem", "repo",
				"testdata/multicodec",
			},
			outside: []string{cobra, pflag},
			tests: []string{
				"net/news/outbox", "repo/gather", "net/people", "repo/store/bucket/s3", "repo/store/bucket/pipe", "repo/sheet", "repo/folder",
				"net/audit", "net/search", "net/hostbackup", "net/schedule", "net/daemon", "net/rpc", "net/transfer", "net/peer", "repo/fromgit", "repo/worktree", "repo/diagram", "repo/shape", "branch", "consensus/directorytree", "consensus/directory", "consensus/dpos", "consensus/hashchain", "consensus",
				"contract/table", "contract/value", "repo/key", "repo/lock", "repo/ref", "repo/state/key", "repo/store", "repo/object", script, zstd, billy, unix,
			},
		},
		{
			// A program of its own, so that aergo starts without what speaks to object stores.
			path:  "cmd/aergo-s3",
			below: []string{"repo/store/bucket/s3"},
		},
		{
			path:    "cmd/aergo/proposals",
			below:   []string{"cmd/aergo/tables", "cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo", "repo/proposal", "branch/approval", "consensus/directory", "contract/table/format", "repo/ref"},
			outside: []string{cobra},
		},
		{
			path:    "cmd/aergo/care",
			below:   []string{"repo/health", "repo/durable", "repo/contents", "repo/folder", "cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo/backup", "repo/archive", "repo", "repo/ref", "repo/store", "repo/object"},
			outside: []string{cobra},
		},
		{
			path:    "cmd/aergo/history",
			below:   []string{"cmd/aergo/drafts", "cmd/aergo/habit", "repo/folder", "cmd/aergo/merges", "cmd/aergo/share", "cmd/aergo/tables", "cmd/aergo/cli", "cmd/aergo/ui", "repo/local", "repo/fromgit", "repo/worktree", "repo/diagram", "repo/shape", "repo", "consensus/directory", "repo/oplog", "repo/ref", "repo/store", "repo/object"},
			outside: []string{cobra},
			tests:   []string{"repo/state/key"},
		},
		{path: "cmd/aergo/drafts", below: []string{"cmd/aergo/cli", "cmd/aergo/ui", "repo/sheet", "repo", "repo/plumbing", "repo/ref", "repo/object"}, outside: []string{cobra}},
		{
			path:    "cmd/aergo/merges",
			below:   []string{"repo/remote", "cmd/aergo/share", "cmd/aergo/tables", "cmd/aergo/cli", "cmd/aergo/ui", "repo/worktree", "repo/shape", "repo", "branch", "contract/table", "contract/value", "repo/ref", "repo/state/key", "repo/object"},
			outside: []string{cobra},
		},
		{
			path:    "cmd/aergo/share",
			below:   []string{"repo/gather", "repo/local", "repo/folder", "repo/store/bucket", "repo/sharing", "repo/durable", "repo/key", "consensus/directory", "cmd/aergo/tables", "cmd/aergo/network", "cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo", "repo/ref", "repo/object"},
			outside: []string{cobra},
		},
		{
			path:    "cmd/aergo/contracts",
			below:   []string{"contract/cases", "repo/contracts", "contract/templates", "contract/program", "contract/script/include", "contract/sql", "repo/object", "contract/languages", "cmd/aergo/tables", "cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo", "contract/clients", "contract/script", "contract/table", "contract/value"},
			outside: []string{cobra},
		},
		{
			path:    "cmd/aergo/tables",
			below:   []string{"repo/grep", "repo/fulltext", "repo/imports", "cmd/aergo/cli", "cmd/aergo/ui", "repo/worktree", "repo/shape", "repo", "repo/erasure", "contract/table", "contract/table/keyless", "contract/table/formats", "contract/table/format/argument", "contract/table/format", "contract/value", "repo/state/key"},
			outside: []string{cobra},
		},
		{
			path:    "cmd/aergo/files",
			below:   []string{"cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo", "repo/filetable", "repo/contents", "repo/remote", "repo/object"},
			outside: []string{cobra},
		},
		{
			path:    "cmd/aergo/sqlcommand",
			below:   []string{"net/postgres", "repo/ref", "cmd/aergo/sqlshell", "cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo", "repo/sqlquery/param", "contract/table", "contract/value"},
			outside: []string{cobra, term},
		},
		{
			path: "cmd/aergo/network",
			below: []string{
				"cmd/aergo/operator", "cmd/aergo/staff", "net/schedule", "repo/health", "net/daemon/setting", "repo/folder",
				"cmd/aergo/cli", "cmd/aergo/ui", "net/localnet", "net/localweb", "net/daemon", "repo/local", "net/peer", "repo/shape", "repo", "consensus/lightclient", "consensus/directory", "contract/table/format", "repo/ref", "repo/key", "repo/state/key", "repo/object",
			},
			outside: []string{toml, cobra},
		},
		{path: "cmd/aergo/operator", below: []string{"cmd/aergo/cli", "cmd/aergo/ui", "net/audit", "net/daemon", "net/hostbackup", "net/people", "net/search", "repo", "repo/local"}, outside: []string{cobra}},
		{
			path:  "cmd/aergo/hooks",
			below: []string{"cmd/aergo/cli", "cmd/aergo/ui", "cmd/aergo/staff", "net/daemon", "net/news", "net/news/outbox", "net/people", "net/transfer", "repo"}, outside: []string{cobra},
		},
		{path: "cmd/aergo/staff", below: []string{"cmd/aergo/cli", "cmd/aergo/ui", "net/people", "net/people/follow"}, outside: []string{cobra}},
		{
			// The door's own words: the command line names what lies below it, and does nothing
			// with it but through the door.
			path: "cmd/aergo/cli",
			below: []string{
				"cmd/aergo/habit", "repo/folder",
				"cmd/aergo/ui", "repo/local", "net/rpc", "net/problem", "repo/shape", "repo", "contract/table", "contract/table/format", "contract/value", "repo/ref", "repo/key", "repo/state/key", "repo/object", "repo/words", "repo/dates",
			},
			outside: []string{billy, cobra, pflag},
			tests:   []string{"branch", "net/transfer", "contract/table", "repo/lock", "repo/store"},
		},
		{path: "cmd/aergo/sqlshell", outside: []string{lineEditor}},
		{path: "cmd/aergo/demo"},
		{path: "cmd/aergo/habit"},
		{path: "cmd/aergo/ui", below: []string{"repo/words"}, outside: []string{lipgloss, ansi, term, termenv}},
		{path: "net/localweb", below: []string{"net/review", "net/sheets", "repo/plumbing", "net/gateway/networkpage", "net/gateway", "repo", "repo/ref", "repo/object"}, tests: []string{"consensus/directory", "repo/proposal", "repo/sheet", "repo/state/key", "repo/key", "repo/durable", chromedp}},
		{
			path:  "net/localnet",
			below: []string{"net/daemon", "repo/local", "net/rpc", "net/peer", "consensus/directory", "repo", "repo/key", "testdata/multicodec"},
		},
		{
			path:    "net/daemon",
			below:   []string{"net/news/herald", "contract", "net/audit", "net/search", "net/hostbackup", "net/quota", "repo/plumbing", "repo/gather", "net/review", "repo/proposal", "net/people", "net/people/reception", "net/gateway/cors", "repo/filetable", "net/creation", "net/schedule", "net/sheets", "net/tunnel", "net/monitor", "net/gateway/networkpage", "repo/health", "net/daemon/service", "net/daemon/setting", "net/postgres", "net/postgres/database", "repo/edit", "repo/mempool", "repo/folder", "net/gateway", "net/rpc", "net/replica", "net/gossip", "net/problem", "net/peer", "net/transfer", "consensus/directory", "repo/shape", "repo/replicated", "repo", "repo/maintain", "repo/govern", "repo/erasure", "repo/key", "repo/lock", "repo/ref", "repo/durable", "repo/object"},
			outside: []string{billy, metrics},
			tests:   []string{"net/news", "net/news/outbox", "net/news/webhook", "net/people/follow", "repo/filetable", "repo/sqledit", "repo/plumbing", "branch", "contract/table", "contract/value", "repo/state/key", chromedp, pgx},
		},
		{
			path:  "net/gateway/networkpage",
			below: []string{"net/gateway", "repo/shape", "repo", "repo/health"},
		},
		{
			path:    "net/monitor",
			below:   []string{"consensus", "net/replica", "consensus/directory", "repo", "repo/health", "repo/mempool", "repo/stages", "repo/key", "repo/durable", "repo/object"},
			outside: []string{billy, metrics},
		},
		{path: "net/sheets", below: []string{"branch", "consensus/directory", "net/daemon/service", "net/daemon/setting", "net/gateway", "repo/sheet", "repo", "repo/plumbing", "repo/ref", "repo/object"}},
		{path: "net/audit", below: []string{"branch/approval", "consensus/directory", "net/daemon/service", "net/daemon/setting", "net/gateway", "net/people", "net/people/reception", "net/problem", "net/quota", "repo", "repo/govern", "repo/key", "repo/object", "repo/oplog", "repo/proposal", "repo/ref", "repo/store", "repo/words"}},
		{path: "net/search", below: []string{"contract/value", "net/daemon/service", "net/daemon/setting", "net/gateway", "net/problem", "repo", "repo/fulltext", "repo/grep"}},
		{path: "net/hostbackup", below: []string{"net/daemon/service", "net/daemon/setting", "net/people", "net/problem", "net/transfer", "repo", "repo/archive", "repo/backup", "repo/durable", "repo/folder", "repo/lock", "repo/store/bucket"}, outside: []string{metrics}},
		{path: "net/review", below: []string{"net/daemon/service", "net/daemon/setting", "net/gateway", "net/gateway/cells", "repo/shape", "repo", "repo/proposal", "branch", "branch/approval", "consensus/directory", "contract/table/format", "repo/ref"}},
		{
			path: "net/news/herald",
			below: []string{
				"net/daemon/service", "net/daemon/setting", "net/gateway", "net/news", "net/news/outbox", "net/news/webhook", "net/news/letter",
				"net/people", "net/people/reception", "consensus/directory", "repo", "repo/govern", "repo/ref", "repo/words", "repo/object",
			},
			outside: []string{metrics},
		},
		{path: "net/people/reception", below: []string{"consensus/directory", "net/daemon/service", "net/daemon/setting", "net/gateway", "net/people", "net/people/ldap", "net/people/follow", "net/people/oidc", "repo", "repo/govern", "repo/key", "repo/object"}},
		{path: "net/people/follow", below: []string{"consensus/directory", "net/daemon/service", "net/people", "repo", "repo/govern", "repo/key", "repo/lock", "repo/object"}},
		{path: "net/people/oidc", below: []string{"net/people"}, outside: []string{openid, oauth2}},
		{path: "net/people/ldap", below: []string{"net/people"}, outside: []string{ldap}},
		{path: "net/people", below: []string{"net/news/letter", "consensus/directory", "net/problem", "repo", "repo/durable", "repo/key", "repo/lock", "repo/object"}},
		{
			path:    "net/creation",
			below:   []string{"repo/plumbing", "net/quota", "net/daemon/service", "net/daemon/setting", "net/gateway", "net/transfer", "repo", "repo/remote", "repo/contents", "consensus/directory", "repo/ref", "repo/key", "repo/object"},
			outside: []string{billy},
		},
		{
			path: "net/schedule",
			below: []string{
				"repo/proposal", "net/daemon/service", "net/daemon/setting", "net/gateway", "net/problem", "net/transfer", "net/tunnel", "net/peer",
				"repo", "repo/edit", "repo/explain", "repo/folder", "repo/plumbing", "repo/ref", "repo/durable", "repo/object",
			},
			outside: []string{billy, metrics},
		},
		{path: "net/quota", below: []string{"net/daemon/service", "net/daemon/setting", "net/problem", "repo/durable", "repo/plumbing"}, outside: []string{billy, metrics}},
		{path: "net/news/outbox", below: []string{"net/news", "net/news/webhook", "net/problem", "repo/durable", "repo/lock", "repo/ref", "repo/object"}},
		{path: "net/news/webhook"},
		{path: "net/news/letter"},
		{path: "net/news", below: []string{"repo", "repo/explain", "repo/proposal", "contract/table/format", "repo/ref", "repo/words", "repo/object"}},
		{path: "net/daemon/service", below: []string{"repo/ref", "repo/key", "net/gateway", "net/daemon/setting", "repo", "repo/object"}, outside: []string{billy}},
		{path: "net/daemon/setting", below: []string{"net/problem"}, outside: []string{toml}},
		{
			// The one call by which programs, the command line among them, open a repository: it goes
			// through a daemon, and reaches remotes over the network.
			path:  "repo/local",
			below: []string{"net/tunnel", "repo/store/bucket", "repo/folder", "net/rpc", "net/problem", "net/transfer", "net/peer", "repo", "repo/key", "repo/lock", "repo/ref", "repo/durable"},
			tests: []string{"contract/table", "contract/value", "repo/state/key", "repo/lock"},
		},
		{
			path: "net/postgres",
			below: []string{
				"net/postgres/catalog", "net/postgres/database", "net/postgres/command", "net/postgres/copyformat", "net/postgres/wiretype", "net/problem",
				"repo/shape", "repo", "repo/edit", "repo/sqledit", "repo/sqlquery/dialect", "repo/sqlquery/param", "contract/table", "contract/value", "repo/ref", "repo/words",
			},
			outside: []string{pgx + "/pgproto3"},
			tests:   []string{pgx},
		},
		{
			path: "net/postgres/database",
			below: []string{
				"net/problem", "repo", "repo/mempool", "repo/edit", "repo/sqledit", "repo/sqlquery", "repo/query", "repo/plumbing", "branch", "contract/table",
				"repo/state", "repo/ref", "repo/store", "repo/object",
			},
		},
		{path: "net/postgres/command"},
		{path: "net/postgres/copyformat"},
		{
			path: "net/postgres/catalog",
			below: []string{
				"repo/index", "net/postgres/evaluate", "net/postgres/translate", "net/postgres/pgsql", "net/postgres/wiretype", "repo/sqlquery", "repo/query",
				"contract/rule", "contract/engine", "contract/exact", "contract/table/keyless", "contract/table/format", "contract/table", "contract/value",
			},
			tests: []string{"repo", "repo/sqlquery/param"},
		},
		{path: "net/postgres/evaluate", below: []string{"net/postgres/pgsql", "contract/exact"}},
		{path: "net/postgres/translate", below: []string{"net/postgres/wiretype", "contract/table/format", "net/postgres/pgsql", "contract/table/keyless", "contract/table", "contract/value"}},
		{path: "net/postgres/pgsql"},
		{path: "net/postgres/wiretype", below: []string{"contract/exact", "contract/value"}},
		{
			path: "net/gateway",
			below: []string{
				"repo/gather", "net/gateway/cors", "repo/sqlquery/param",
				"net/gateway/acts", "net/gateway/calling", "net/gateway/cells", "net/gateway/content", "net/gateway/form", "net/gateway/results", "net/gateway/wide",
				"net/gateway/lanes", "net/gateway/look", "net/gateway/turns", "repo/plumbing",
				"net/problem", "repo/diagram", "repo/shape", "repo", "repo/filetable", "branch", "contract/table", "contract/table/format/oplines", "contract/table/format", "contract/value",
				"repo/key", "repo/ref", "repo/state/key", "repo/object", "repo/words",
			},
			tests: []string{"repo/mempool", "testdata/multicodec", billy, chromedp},
		},
		{path: "net/gateway/look", below: []string{"net/gateway/acts", "net/gateway/cells", "repo/shape", "repo", "repo/object", "repo/words"}},
		{path: "net/gateway/acts", below: []string{"net/gateway/cells", "net/gateway/form", "repo/shape", "repo", "contract/table", "contract/table/format", "contract/value", "repo/state/key", "repo/object"}},
		{path: "net/gateway/calling", below: []string{"net/gateway/cells", "net/gateway/form", "repo/shape", "repo", "branch", "contract/table", "contract/value", "repo/object", "repo/words"}},
		{path: "net/gateway/cells", below: []string{"repo", "contract/table/format", "contract/value", "repo/words"}},
		{path: "net/gateway/lanes", below: []string{"repo/diagram", "repo", "repo/object"}},
		{path: "net/gateway/turns"},
		{path: "net/gateway/wide", below: []string{"contract/table/format"}},
		{path: "net/gateway/results", below: []string{"repo/shape", "repo", "contract/table", "contract/value"}},
		{path: "net/gateway/form", below: []string{"contract/table", "contract/value"}},
		{path: "net/gateway/content", below: []string{"repo/filetable", "repo/object"}},
		{
			path: "net/rpc",
			below: []string{
				"consensus/directory", "repo/proposal", "repo/mempool", "repo/folder",
				"net/problem", "net/transfer", "repo", "repo/filetable", "repo/contents", "repo/remote", "repo/archive", "branch", "contract/table", "contract/table/format", "contract/value",
				"repo/key", "repo/lock", "repo/oplog", "repo/ref", "repo/state/key", "repo/durable", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"merge", "repo/store"},
		},
		{
			path: "net/problem",
			// It knows every sentinel that a user can meet.
			below: []string{
				"repo/charter", "repo/plumbing", "repo/proposal", "repo/sharing", "net/tunnel", "repo/mempool", "repo/store/bucket", "repo/store/bucket/pipe", "contract/table/format/sheets",
				"repo/fromgit", "repo/worktree", "net/replica", "net/transfer", "net/peer", "repo", "repo/filetable", "repo/contents", "repo/remote", "repo/contracts", "repo/edit", "repo/redact", "repo/archive", "merge", "branch", "branch/frames", "consensus/lightclient", "consensus/directory", "contract", "contract/sql", "contract/table", "contract/table/format/sqlite", "contract/table/format", "contract/program",
				"contract/value", "repo/key", "repo/lock", "repo/oplog", "repo/ref", "repo/state", "repo/state/key", "repo/store", "repo/object",
			},
		},
		{
			path: "net/transfer",
			// It knows no network: streams are given to it.
			below: []string{
				"repo/plumbing", "repo/charter", "repo/plumbing", "repo/proposal", "repo/mempool", "repo", "repo/contents", "repo/remote", "repo/redact", "repo/edit", "branch", "contract", "consensus/lightclient", "repo/state", "repo/state/key", "repo/lock", "repo/ref", "repo/key", "repo/store", "repo/store/compress", "repo/durable", "repo/object",
			},
			outside: []string{billy, zstd},
			tests:   []string{"net/peer", "repo/filetable", "contract/value", "consensus/directorytree", "consensus/directory"},
		},
		{
			path: "net/replica",
			below: []string{
				"repo/charter", "consensus/epoch", "consensus/directory", // No engine: a repository's Directory names it, and consensus/engines puts it together.
				"net/gossip", "net/peer", "repo/replicated", "repo", "consensus/lightclient", "consensus/directorytree", "consensus", "repo/key", "repo/ref", "repo/durable", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"contract/templates", "branch", "contract/value", "consensus/directory", "consensus/dpos", "consensus/hashchain", "repo/filetable", "repo/contents", "repo/store", "repo/lock"},
		},
		{path: "net/gateway/cors"},
		{path: "net/tunnel", below: []string{"repo/key", "repo/object"}},
		{path: "net/gossip", below: []string{"net/peer"}, tests: []string{billy}},
		{path: "net/peer", below: []string{"repo/ref", "repo/key", "repo/durable"}, outside: []string{billy, libp2p, pubsub, multi, mstream, quic}},
		{
			path:  "repo/fromgit",
			below: []string{"repo/worktree", "repo", "contract/table/findkey", "contract/table/keyless", "contract/table", "contract/table/formats", "contract/table/format", "contract/value", "repo/ref", "repo/state/key", "repo/object"},
		},
		{
			// Files that show tables, for people; no daemon has any.
			path:    "repo/worktree",
			below:   []string{"repo/imports/change", "repo/worktree/lockfile", "repo", "repo/imports", "contract/table", "contract/table/form", "contract/table/findkey", "contract/table/keyless", "contract/table/formats", "contract/table/format", "contract/table/format/charset", "contract/table/spelling", "contract/value", "repo/lock", "repo/object", "repo/state/key"},
			outside: []string{zstd},
			tests:   []string{"repo/local", excelize},
		},
		{path: "repo/worktree/lockfile"},
		{
			path: "repo/sheet",
			below: []string{
				"repo/proposal", "consensus/directory", "repo/mempool", "repo/imports", "repo/resolve", "repo/edit", "repo/explain", "repo/fulltext", "repo/columnar", "repo/query", "repo/plumbing", "repo/exchange",
				"branch", "branch/law", "contract/table", "contract/table/form", "contract/table/keyless", "contract/table/format", "contract/table/format/notation",
				"contract/table/spelling", "contract/value", "repo/draft", "repo/state", "repo/state/key", "repo/ref", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"repo"},
		},
		{
			path:  "repo/diagram",
			below: []string{"repo", "contract/table/format", "repo/object", "repo/words"},
		},
		{
			path:  "repo/shape",
			below: []string{"repo/gather", "branch/approval", "repo/proposal", "repo/health", "repo", "repo/filetable", "contract/rule", "contract/engine", "consensus/lightclient", "consensus/directory", "contract/table", "contract/table/format", "contract/value", "repo/ref", "repo/state/key", "repo/object"},
		},
		{
			path: "repo/replicated",
			below: []string{
				"repo/charter", "repo/stages", "repo", "repo/remote", "repo/contents", "repo/govern", "repo/mempool", "repo/edit", "repo/redact", "repo/erasure", "repo/finality", "repo/walk", "repo/plumbing", "repo/exchange", "merge", "branch", "branch/runset", "consensus/directory", "consensus/directorytree", "consensus", "repo/ref", "repo/key", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"repo/proposal", "branch/chain", "consensus/lightclient", "contract/table", "contract/value", "consensus/hashchain", "repo/store", "repo/durable", "internal/test/repotest", "internal/test/chains", "internal/test/faultfs", "internal/test/must"},
		},
		{path: "testdata/coin", below: []string{"repo/gather", "repo", "contract/table", "contract/value", "repo/state/key", "repo/object"}},
		{path: "testdata/bank", below: []string{"repo", "contract/table", "contract/value", "repo/state/key"}},
		{
			path:  "repo/gather",
			below: []string{"repo", "repo/mempool", "repo/plumbing", "repo/exchange", "branch", "branch/runset", "contract/value", "repo/object"},
		},
		{
			path: "repo",
			below: []string{
				"repo/proposal", "repo/filetable", "repo/contents", "repo/rework", "repo/resolve", "repo/contracts", "repo/maintain", "repo/remote", "repo/redact", "repo/govern", "repo/mempool", "repo/imports", "repo/edit", "repo/explain", "repo/sqledit", "repo/sqlquery", "repo/query", "repo/finality", "repo/walk", "repo/plumbing", "repo/exchange", "branch", "consensus/lightclient", "consensus/directory", "contract/sql", "contract/table", "contract", "consensus", "repo/state/key", "repo/oplog", "repo/lock", "repo/ref", "repo/key", "repo/store", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"branch/frames", "repo/archive", "repo/backup", "repo/erasure", "merge", "contract/table/format", "contract/value", "consensus/directorytree", "repo/state", "internal/test/repotest", "internal/test/chains", "internal/test/faultfs", "internal/test/must", "internal/test/oracle"},
		},
		{
			path:  "repo/rework",
			below: []string{"repo/contracts", "repo/edit", "repo/query", "repo/plumbing", "branch", "branch/journal", "contract", "contract/program", "contract/table", "repo/oplog", "repo/ref", "repo/state/key", "repo/store", "repo/object"},
		},
		{
			path:    "repo/backup",
			below:   []string{"repo/archive", "repo/walk", "repo/contents", "repo/plumbing", "branch", "repo/oplog", "repo/ref", "repo/store", "repo/durable", "repo/object"},
			outside: []string{billy},
			tests:   []string{"repo", "internal/test/repotest", "internal/test/faultfs", "internal/test/must"},
		},
		{
			path: "repo/maintain",
			below: []string{
				"repo/index", "repo/remote", "repo/mempool", "repo/redact", "repo/finality", "repo/archive", "repo/walk", "repo/contents", "repo/plumbing", "branch", "branch/journal", "branch/frames", "repo/erasure", "repo/lock", "repo/oplog", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"repo", "repo/backup", "internal/test/repotest", "internal/test/must"},
		},
		{path: "repo/sharing", below: []string{"repo/lock", "repo/remote", "repo/govern", "repo/plumbing", "branch", "consensus/directory", "repo/ref", "repo/key", "repo/object"}, outside: []string{billy}, tests: []string{"merge", "branch/chain", "repo/proposal", "internal/test/faultfs", "repo", "internal/test/repotest", "internal/test/must"}},
		{path: "repo/archive", below: []string{"repo/durable", "repo/object"}, outside: []string{billy}},
		{
			path: "repo/proposal",
			below: []string{
				"repo/remote", "repo/govern", "repo/mempool", "repo/edit", "repo/explain", "repo/query", "repo/plumbing", "repo/exchange", "merge", "branch", "branch/approval",
				"consensus/directory", "contract/table", "contract/table/format", "contract/value", "contract", "repo/state", "repo/state/key", "repo/ref", "repo/key", "repo/store", "repo/object", "repo/words",
			},
			outside: []string{billy},
			tests:   []string{"repo", "branch/chain"},
		},
		{
			path: "repo/remote",
			below: []string{
				"repo/words", "repo/filetable", "repo/contents", "contract/table", "contract/value", "repo/govern", "repo/mempool", "repo/redact", "repo/edit", "repo/explain", "repo/query", "repo/finality", "repo/walk", "repo/plumbing", "repo/exchange", "merge", "branch", "repo/erasure", "consensus/lightclient", "consensus/directory", "repo/state", "repo/state/key", "repo/lock", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object",
			},
			outside: []string{billy},
		},
		{
			path:  "repo/health",
			below: []string{"repo/govern", "repo/words"},
			tests: []string{"consensus/directory"},
		},
		{
			path: "repo/govern",
			below: []string{
				"repo/charter", "repo/mempool", "repo/edit", "repo/plumbing", "repo/exchange", "branch", "consensus/engines", "consensus/directory", "contract/table", "consensus/hashchain", "consensus", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object",
			},
			outside: []string{billy},
		},
		{
			path: "repo/charter",
			below: []string{
				"repo/edit", "repo/query", "repo/plumbing", "repo/erasure", "branch", "consensus/epoch", "consensus/directory", "consensus", "contract/program", "contract/table", "contract/value", "repo/key", "repo/object",
			},
		},
		{
			path: "repo/mempool",
			below: []string{
				"repo/state", "repo/stages", "repo/words", "contract/program", "repo/edit", "repo/query", "repo/contents", "repo/plumbing", "repo/exchange", "branch", "branch/inbox", "branch/changed", "branch/runset", "contract/table/format/oplines", "contract/table", "contract", "repo/lock", "repo/ref", "repo/key", "repo/store", "repo/object",
			},
		},
		{
			path:  "repo/stages",
			below: []string{"repo/plumbing"},
		},
		{
			path:  "repo/filetable",
			below: []string{"repo/edit", "repo/query", "repo/contents", "repo/plumbing", "branch", "repo/state", "contract/table", "contract/value", "repo/state/key", "repo/object"},
			tests: []string{"repo", "repo/folder", "repo/lock", "repo/store/bucket", "repo/store/bucket/pipe", "repo/store/bucket/s3"},
		},
		{
			path: "repo/sqledit",
			below: []string{
				"repo/index", "contract/engine", "contract/script", "contract/table/keyless", "repo/edit", "repo/sqlquery", "repo/sqlquery/dialect", "repo/sqlquery/param", "repo/query", "repo/plumbing", "contract/table/format", "contract/table/spelling", "contract/table", "contract/value", "repo/state/key",
			},
			tests: []string{"repo", sqlite},
		},
		{
			path: "repo/redact",
			below: []string{
				"repo/draft", "repo/index", "repo/query", "repo/walk", "repo/plumbing", "branch", "branch/inbox", "branch/conflicts", "repo/erasure", "consensus/directory", "contract/table", "contract/value", "repo/state", "repo/state/key", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object",
			},
			outside: []string{billy},
		},
		{
			path: "repo/contracts",
			below: []string{
				"contract/cases", "branch/runset", "contract/languages", "contract/engine", "repo/edit", "repo/query", "repo/plumbing", "repo/exchange", "branch", "contract/program", "contract/rule", "contract/script", "contract/sql", "contract/table", "contract", "contract/value", "repo/state/key", "repo/ref", "repo/object",
			},
			tests: []string{"contract/templates", "repo", "repo/archive", "repo/backup", "repo/key", "repo/store", "dtt", "consensus/directory", "internal/test/repotest", "internal/test/must", "internal/test/random", billy},
		},
		{
			path: "repo/imports",
			below: []string{
				"repo/imports/change", "repo/edit", "repo/query", "repo/plumbing", "branch", "contract/table/form", "contract/table/findkey", "contract/table/keyless", "contract/table/formats", "contract/table/format/notation", "contract/table/format", "contract/table/manner", "contract/table/spelling", "contract/table/long", "contract/table", "contract/value", "repo/state/key", "repo/object",
			},
		},
		{path: "repo/imports/change", below: []string{"contract/table/format", "contract/table/spelling", "contract/table", "contract/value", "repo/state/key"}},
		{
			path: "repo/resolve",
			below: []string{
				"consensus/directory", "contract/engine", "contract/program", "repo/edit", "repo/explain", "repo/query", "repo/plumbing", "repo/exchange", "merge", "branch", "branch/runset", "branch/conflicts", "branch/law", "contract/table/format", "contract/table/spelling", "contract/table", "contract/value", "contract", "repo/state/key", "repo/ref", "repo/object",
			},
		},
		{
			path: "repo/sqlquery",
			below: []string{
				"repo/sqlquery/routine", "repo/sqlquery/advice", "repo/fulltext", "repo/words", "repo/sqlquery/calendar", "repo/index", "repo/columnar", "repo/sqlquery/dialect", "repo/sqlquery/param", "contract/exact", "repo/query", "repo/exchange", "contract/table/format", "contract/table", "contract/value", "repo/state/key", "repo/ref",
			},
			outside: []string{sqlite},
			tests:   []string{"repo", "branch"},
		},
		{path: "repo/sqlquery/dialect", below: []string{"repo/sqlquery/lexeme", "repo/words", "repo/sqlquery/advice", "repo/sqlquery/param", "contract/exact", "contract/value"}},
		{path: "repo/sqlquery/advice"},
		{path: "repo/sqlquery/lexeme"},
		{
			path:  "repo/sqlquery/routine",
			below: []string{"repo/edit", "repo/query", "repo/plumbing", "branch", "contract/program", "contract/engine", "contract/table", "repo/state/key", "repo/object"},
		},
		{path: "repo/sqlquery/calendar", below: []string{"contract/exact"}},
		{path: "repo/sqlquery/param", below: []string{"contract/value"}},
		{
			path: "repo/edit",
			below: []string{
				"branch/approval", "branch/ancestry", "contract/engine", "contract/program", "contract/rule", "contract/relation", "contract/script", "repo/explain", "repo/query", "repo/walk", "repo/contents", "repo/plumbing", "repo/exchange", "merge", "branch", "branch/journal", "branch/runset", "branch/conflicts", "branch/dispute", "consensus/directory", "contract/table/keyless", "contract/table/format/oplines", "contract/table/format", "contract/table/format/notation", "contract/table/spelling", "contract/table/long", "contract/sql", "contract/table", "contract/value", "contract", "repo/state", "repo/state/key", "repo/ref", "repo/key", "repo/store", "repo/object",
			},
		},
		{
			path: "repo/explain",
			below: []string{
				"contract/program", "repo/query", "repo/contents", "repo/plumbing", "repo/exchange", "merge", "branch", "branch/runset", "branch/conflicts", "branch/dispute", "branch/law", "contract/table", "contract/value", "contract", "repo/state/key", "repo/ref", "repo/store", "repo/store/derived", "repo/object",
			},
		},
		{
			path:    "repo/index",
			below:   []string{"repo/fulltext", "contract/value", "repo/columnar", "repo/query", "repo/plumbing", "repo/erasure", "contract/rule", "contract/engine", "contract/table", "repo/state", "repo/state/key", "repo/object"},
			outside: []string{billy},
		},
		{path: "repo/grep", below: []string{"contract/table", "contract/table/format", "contract/value", "repo/fulltext", "repo/query", "repo/state/key"}},
		{path: "repo/fulltext", outside: []string{xtext}},
		{
			path:  "repo/columnar",
			below: []string{"repo/query", "repo/plumbing", "repo/erasure", "contract/table/rowcode", "contract/exact", "contract/value", "repo/state", "repo/state/key", "repo/object"},
		},
		{
			path: "repo/query",
			below: []string{
				"contract", "branch/discovery", "branch/contention", "repo/erasure", "contract/program", "repo/finality", "repo/plumbing", "repo/exchange", "branch", "consensus/directory", "contract/table/format", "contract/table/spelling", "contract/table/long", "contract/table", "contract/value", "dtt", "repo/state", "repo/state/key", "repo/ref", "repo/object",
			},
		},
		{
			path: "repo/finality",
			below: []string{
				"repo/plumbing", "branch", "consensus/lightclient", "repo/ref", "repo/durable", "repo/object",
			},
			outside: []string{billy},
		},
		{
			path: "repo/walk",
			below: []string{
				"repo/contents", "repo/plumbing", "repo/exchange", "merge/edition1", "branch", "branch/journal", "branch/frames", "branch/ancestry", "branch/conflicts", "branch/dispute", "consensus/directory", "consensus/directorytree", "contract/table/long", "repo/state", "repo/state/key", "repo/oplog", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object",
			},
			outside: []string{billy},
		},
		{path: "repo/contents", below: []string{"contract/value", "repo/plumbing", "repo/exchange", "repo/folder", "repo/store", "repo/durable", "repo/object"}, outside: []string{billy}},
		{
			// Where the files of a repository lie: nobody else knows that there are object stores.
			path:    "repo/folder",
			below:   []string{"repo/store/bucket/pipe", "repo/store/bucket", "repo/durable", "repo/object"},
			outside: []string{billy},
		},
		{path: "repo/draft", below: []string{"repo/plumbing", "repo/lock", "repo/ref", "repo/durable", "repo/object"}, outside: []string{billy}},
		{
			path: "repo/plumbing",
			below: []string{
				"branch/approval", "repo/exchange", "merge", "branch", "branch/journal", "branch/inbox", "branch/frames", "repo/erasure", "consensus/lightclient", "consensus/directory", "contract/program", "contract/sql", "contract/table", "contract", "dtt", "repo/state", "repo/state/key", "repo/oplog", "repo/lock", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object", "repo/dates",
			},
			outside: []string{billy},
		},
		{
			path: "repo/exchange",
			below: []string{
				"branch", "contract/table", "contract/value", "repo/state", "repo/state/key", "repo/ref", "repo/object",
			},
		},
		{
			path:  "merge",
			below: []string{"merge/edition1", "merge/edition2", "branch", "branch/runset", "branch/ancestry", "contract", "repo/store", "repo/object"},
			tests: []string{"contract/table", "contract/sql", "contract/value", "dtt", "consensus/directory", "repo/state", "repo/state/key", "repo/key", billy},
		},
		{
			path: "merge/edition2",
			below: []string{
				"contract/program", "contract/rule", "branch", "branch/ancestry", "branch/conflicts", "branch/law", "branch/dispute", "branch/runset", "consensus/directory",
				"contract/table", "contract/table/operation", "contract/table/roweffect", "contract/table/fieldeffect", "contract/table/rowcode", "contract", "contract/value", "repo/state", "repo/state/key", "repo/object",
			},
			tests: []string{"repo", "repo/ref", "repo/store"},
		},
		{
			// Frozen: what merges of edition 1 come to is fixed for ever.
			path: "merge/edition1",
			below: []string{
				"branch", "branch/ancestry", "branch/dispute", "branch/runset", "contract/table", "contract/table/operation", "contract/table/roweffect", "contract/table/fieldeffect", "contract/table/rowcode", "contract", "contract/value", "repo/state", "repo/state/key", "repo/object",
			},
		},
		{path: "branch/inbox", below: []string{"branch", "branch/frames", "repo/durable", "repo/object"}, outside: []string{billy}, tests: []string{"repo/key"}},
		{path: "branch/journal", below: []string{"branch", "branch/frames", "branch/runset", "dtt", "repo/object"}, outside: []string{billy}, tests: []string{"repo/durable"}},
		{
			path:  "branch",
			below: []string{"branch/approval", "branch/contention", "branch/chain", "branch/conflicts", "branch/law", "branch/discovery", "branch/changed", "branch/ancestry", "branch/dispute", "branch/parallel", "branch/runset", "contract/table/operation", "contract", "dtt", "repo/erasure", "consensus/directory", "repo/state", "repo/state/key", "repo/key", "repo/store", "repo/object"},
			tests: []string{"contract/table", "contract/sql", "contract/value", billy}, // a runtime to run
		},
		{path: "branch/frames", below: []string{"repo/bitrot", "repo/durable", "repo/object"}, outside: []string{billy}},
		{path: "branch/approval", below: []string{"branch/chain", "consensus/directory", "repo/key", "repo/object"}},
		{path: "branch/chain", below: []string{"branch/ancestry", "branch/conflicts", "branch/dispute", "branch/runset", "dtt", "repo/state", "repo/key", "repo/store", "repo/object"}},
		{path: "branch/conflicts", below: []string{"branch/law", "branch/dispute", "contract/table/rowcode", "contract", "contract/value", "repo/state", "repo/state/key", "repo/object"}},
		{
			// The law knows no blocks and no store.
			path:  "branch/law",
			below: []string{"contract/table/fieldeffect", "contract/table/rowcode", "contract", "contract/value", "repo/object"},
			tests: []string{"contract/table/roweffect"},
		},
		{path: "branch/contention", below: []string{"contract", "dtt"}},
		{path: "branch/discovery", below: []string{"branch/changed", "contract", "dtt/optimistic", "dtt", "repo/state", "repo/object"}},
		{path: "branch/changed", below: []string{"repo/state"}, outside: []string{btree}},
		{path: "branch/ancestry", below: []string{"repo/object"}},
		{path: "branch/runset", below: []string{"repo/object"}},
		{path: "branch/parallel"},
		{path: "branch/dispute", below: []string{"contract", "repo/state", "repo/state/key", "repo/object"}},
		{path: "repo/erasure", below: []string{"consensus/directory", "repo/object"}},
		{path: "consensus/epoch", below: []string{"consensus/engines", "consensus/directory", "consensus", "repo/key", "repo/object"}},
		{path: "consensus/engines", below: []string{"consensus/raft", "consensus/instant", "repo/key", "consensus/directory", "consensus/dpos", "consensus/solo", "consensus"}},
		{
			path: "consensus/lightclient",
			below: []string{
				"contract", "contract/table", "contract/value", "consensus/directorytree", "consensus", "repo/state", "repo/state/key", "repo/ref", "repo/key", "repo/object",
			},
			outside: []string{circl, sumdb},
			tests:   []string{"consensus/directory"},
		},
		{path: "consensus/directory", below: []string{"consensus", "contract/table", "contract/value", "repo/state", "repo/state/key", "repo/key", "repo/store", "repo/object"}},
		{path: "contract/table/findkey", below: []string{"contract/table/spelling", "repo/state/key", "contract/table/keyless", "contract/table/formats", "contract/table/format", "contract/table/format/notation", "contract/table", "contract/value"}, tests: []string{excelize}},
		{path: "contract/table/form", below: []string{"contract/table/keyless", "contract/table/formats", "contract/table/format", "contract/table/format/notation", "contract/table", "contract/value"}},
		{path: "contract/table/keyless", below: []string{"contract/table/formats", "contract/table/format", "contract/table", "contract/value", "repo/state/key"}},
		{path: "contract/table/formats", below: []string{"contract/table/format/sheets", "contract/table/format/jsonedit", "contract/table/format/ods", "contract/table/format/xlsx", "contract/table/format/parquet", "contract/table/format/sqlite", "contract/table/format", "contract/table", "contract/value"}},
		{path: "contract/table/format/jsonedit", below: []string{"contract/table/format/jsontext", "contract/table/format", "contract/table/long", "contract/value", "repo/state/key"}},
		{path: "contract/table/format/ods", below: []string{"contract/table/format/formula", "contract/table/format/markup", "contract/table/format/parts", "contract/table/format/sheets", "contract/table/format", "contract/value"}, tests: []string{"contract/table", "repo/state/key"}},
		{path: "contract/table/format/xlsx", below: []string{"contract/table/format/parts", "contract/table/format/formula", "contract/table/format/markup", "contract/table/format/sheets", "contract/table/format", "contract/value"}, tests: []string{"repo/state/key", excelize}},
		{path: "contract/table/format/sheets", below: []string{"contract/table/format/formula", "contract/table/format/notation", "contract/table/format", "contract/value", "repo/state/key"}},
		{path: "contract/table/format/parts", below: []string{"contract/table/format/markup", "contract/table/format"}},
		{path: "contract/table/format/formula"},
		{path: "contract/table/format/markup"},
		{path: "contract/table/format/parquet", below: []string{"contract/table/format/typed", "contract/table/format", "contract/value"}, outside: []string{parquet}},
		{path: "contract/table/format/sqlite", below: []string{"contract/table/format/typed", "contract/table/format/notation", "contract/table/format", "contract/value"}, outside: []string{sqlite}},
		{path: "contract/table/format/typed", below: []string{"contract/table/format", "contract/table/spelling", "contract/value"}},
		{path: "contract/table/format/oplines", below: []string{"contract/table/format", "contract/table", "contract/value", "repo/state/key", "repo/inorder"}},
		{path: "contract/table/format/argument", below: []string{"contract/table/format", "contract/value"}},
		{path: "contract/table/format", below: []string{"contract/table/format/jsontext", "contract/table/format/column", "contract/table/format/notation", "contract/table/format/charset", "contract/table/format/arena", "contract/table/spelling", "contract/table/long", "contract/table", "contract/value", "repo/state/key", "repo/inorder", "repo/object"}, outside: []string{encodings, transform}, tests: []string{"contract"}},
		{path: "contract/table/format/jsontext", below: []string{"contract/table/format/notation", "contract/value"}},
		{path: "contract/table/format/column", below: []string{"contract/table/format/notation", "contract/value"}},
		{path: "contract/table/format/arena", outside: []string{unix}},
		{path: "contract/table/format/charset", outside: []string{encodings}},
		{path: "contract/table/manner", below: []string{"contract/table/format/notation", "contract/table/spelling", "contract/value"}},
		{path: "contract/table/format/notation", below: []string{"contract/value"}},
		{path: "contract/table/spelling", below: []string{"contract/value", "repo/state/key"}, outside: []string{xtext}},
		{path: "contract/cases", below: []string{"contract/templates", "contract/program", "contract/script", "contract/engine", "contract/table", "contract", "contract/value", "repo/state/key", "repo/object"}},
		{path: "contract/templates", tests: []string{"contract/cases", "contract/languages", "contract/engine"}},
		{
			path: "contract/program",
			// It runs calls, and holds them and table operations to the rules of tables.
			below:   []string{"contract/languages", "contract/rule", "contract/relation", "contract/script", "contract/engine", "contract/table/roweffect", "contract/table", "contract", "contract/value", "repo/state/key", "repo/object"},
			outside: []string{btree},
		},
		{path: "contract/languages", below: []string{"contract/script", "contract/engine"}},
		{path: "contract/clients", below: []string{"contract/engine"}, tests: []string{"contract/script", "contract/program", "repo", "repo/gather", "repo/object", "testdata/bank", "testdata/coin"}},
		{path: "contract/rule", below: []string{"contract/relation", "contract/script", "contract/engine", "contract/table/roweffect", "contract/table", "contract", "contract/value", "repo/state/key", "repo/object"}},
		{path: "contract/relation", below: []string{"contract/engine", "contract/table", "contract/value", "repo/state/key"}},
		{path: "contract/sql", below: []string{"contract/script", "contract/engine", "contract/table", "contract", "contract/value", "repo/state/key"}, outside: []string{sqlite}},
		{path: "contract/script", below: []string{"contract/script/inspect", "contract/script/syntax", "contract/script/crypt", "contract/engine", "contract/exact", "contract/value"}, tests: []string{sqlite, "repo/object"}},
		{path: "contract/script/inspect", below: []string{"contract/script/include", "contract/script/syntax", "contract/engine"}},
		{path: "contract/script/include", below: []string{"contract/script/syntax", "contract/engine"}},
		{path: "contract/script/syntax", below: []string{"contract/engine", "contract/exact"}},
		{path: "contract/script/crypt", outside: []string{ed25519, "github.com/decred/dcrd/dcrec/secp256k1/v4", "golang.org/x/crypto/sha3"}, tests: []string{"repo/key", "repo/object"}},
		{path: "contract/engine", below: []string{"contract/exact", "contract/value"}, tests: []string{"repo/object"}},
		{path: "contract/exact"},
		{path: "contract/table/long", below: []string{"contract/table", "contract/value", "repo/state/key", "repo/object"}},
		{path: "contract/table", below: []string{"contract/table/operation", "contract/table/roweffect", "contract/table/fieldeffect", "contract/table/repeats", "contract/table/rowcode", "contract", "contract/value", "repo/state/key", "repo/object"}},
		{path: "contract/table/operation", below: []string{"contract/table/rowcode", "contract/value", "repo/state/key", "repo/object"}},
		{path: "contract/table/roweffect", below: []string{"contract/table/fieldeffect", "contract/table/rowcode", "contract", "contract/value", "repo/object"}},
		{path: "contract/table/repeats"},
		{path: "contract/table/rowcode", below: []string{"contract/value", "repo/object"}},
		{path: "contract/table/fieldeffect", below: []string{"contract", "contract/value"}},
		{path: "contract/value", below: []string{"repo/object"}, outside: []string{jsontext}},
		{path: "contract", below: []string{"repo/object"}},
		{path: "dtt/optimistic", below: []string{"dtt"}},
		{path: "dtt", below: []string{"repo/object"}},
		{path: "consensus/directorytree", below: []string{"repo/ref", "repo/object"}},
		{path: "consensus/instant", below: []string{"consensus", "repo/key", "repo/object"}},
		{path: "consensus/raft", below: []string{"consensus", "repo/key", "repo/object"}, outside: []string{"go.etcd.io/raft/v3"}},
		{path: "consensus/dpos", below: []string{"consensus/hashchain", "consensus", "repo/key", "repo/object"}},
		{path: "consensus/solo", below: []string{"consensus", "repo/key", "repo/object"}},
		{path: "consensus/hashchain", below: []string{"consensus", "repo/key", "repo/object"}},
		{path: "consensus", below: []string{"repo/key", "repo/object"}},
		{path: "repo/state", below: []string{"repo/inorder", "repo/object"}},
		{path: "repo/state/key"},
		{path: "repo/oplog", below: []string{"repo/bitrot", "repo/durable", "repo/object"}, outside: []string{billy}},
		{path: "repo/ref", below: []string{"repo/durable", "repo/object"}, outside: []string{billy}},
		{path: "repo/key", below: []string{"repo/durable", "repo/object"}, outside: []string{billy, ed25519}},
		{path: "repo/store", below: []string{"repo/store/layout", "repo/store/compress", "repo/store/files", "repo/bitrot", "repo/durable", "repo/object"}, outside: []string{billy}, tests: []string{"repo/store/bucket", "repo/store/bucket/s3"}},
		{path: "repo/store/files", below: []string{"repo/durable"}, outside: []string{billy}},
		{path: "repo/store/layout", below: []string{"repo/store/compress", "repo/object"}},
		{path: "repo/store/compress", below: []string{"repo/store/compress/columns"}, outside: []string{zstd}},
		{path: "repo/store/compress/columns"},
		{path: "repo/store/bucket/s3", below: []string{"repo/store/bucket/pipe", "repo/store/bucket"}, outside: []string{minio}},
		{path: "repo/store/bucket/pipe", below: []string{"repo/store/bucket"}, outside: []string{unix}},
		{path: "repo/store/bucket", below: []string{"repo/lock", "repo/object"}, outside: []string{billy}, tests: []string{"repo/store/bucket/s3"}},
		{path: "repo/lock", outside: []string{unix}},
		{path: "repo/store/derived", outside: []string{leveldb}},
		{path: "repo/inorder"},
		{path: "repo/bitrot"}, // the standard library only
		{path: "repo/durable", outside: []string{billy}},
		{path: "repo/object"},
		{path: "repo/words"},
		{path: "repo/dates"},
		{path: "testdata/multicodec"},
	}...)
}
