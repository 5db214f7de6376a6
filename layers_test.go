package aergo_test

import "slices"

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

	geth    = "github.com/ethereum/go-ethereum"
	uint256 = "github.com/holiman/uint256"

	encodings = "golang.org/x/text/encoding"
	transform = "golang.org/x/text/transform"
	excelize  = "github.com/xuri/excelize/v2"
	parquet   = "github.com/parquet-go/parquet-go"
	pgx       = "github.com/jackc/pgx/v5"
	libpq     = "github.com/lib/pq"
	openid    = "github.com/coreos/go-oidc/v3"
	oauth2    = "golang.org/x/oauth2"
	ldap      = "github.com/go-ldap/ldap/v3"
	wazero    = "github.com/tetratelabs/wazero"
	minio     = "github.com/minio/minio-go/v7"
)

// house is the map, floor by floor: imports run downwards only.
func house() []room {
	return slices.Concat(testRooms(), commandRooms(), netRooms(), repoRooms(), coreRooms())
}
