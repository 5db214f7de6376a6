package daemon

import (
	"fmt"
	"log/slog"
	"net/netip"
	"time"

	"aergo/internal/bytesize"
	"aergo/server/daemon/service"
	"aergo/server/daemon/setting"
	"aergo/server/gateway"
)

// Settings configure a daemon. List describes each setting.
type Settings struct {
	Root             string
	Stores           []string
	StoreCache       string
	Encrypt          bool
	Listen           []string
	Public           bool
	Readable         []string
	Status           string
	StatusTokenFile  string
	Gateway          string
	GatewayNames     []string
	Proxies          []string
	Origins          []string
	ReadyFile        string
	LogFormat        string
	LogLevel         string
	OpenRepositories int
	Conversations    int
	PushBytes        int64
	StopWait         time.Duration

	HTTPCertificate, HTTPKey string
	HTTPClear                bool

	Postgres, PostgresCertificate, PostgresKey string
	PostgresClear                              bool

	Ethereum, EthereumDev string

	Relays, RelayFor, Neighbours, Nodes []string
	HolePunching, MDNS                  bool

	Workers WorkerSettings

	// Services hold their own settings, and each instance serves one daemon. service.Find looks up a service
	// by its type.
	Services []service.Service
}

// Defaults returns the default settings. The root is empty.
func Defaults() Settings {
	return Settings{
		Listen: []string{"127.0.0.1:7846"}, LogFormat: "text", LogLevel: "info", StoreCache: "1GiB",
		OpenRepositories: 16, Conversations: 256, PushBytes: 16 << 30, StopWait: 15 * time.Second,
		Workers: defaultWorkerSettings(), Services: newServices(),
	}
}

// settings lists the daemon's settings, including its services' settings.
func (s *Settings) settings() []setting.Setting {
	all := []setting.Setting{
		{Name: "root", Help: "serve the repositories below `DIR`", Into: &s.Root},
		{
			Name: "store", Help: "also serve the repository at `ADDRESS`, such as s3://BUCKET/PATH, under the last part of its path; may be repeated", Into: &s.Stores,
		},
		{Name: "store_cache", Help: "cache at most `SIZE` of each repository in an object store", Into: &s.StoreCache},
		{Name: "encrypt", Help: "encrypt all repositories, also existing ones; this cannot be undone; see aergo help encryption", Into: &s.Encrypt},
		{Name: "listen", Help: "listen at `IP:PORT` with TCP and QUIC; port 0 picks a free port; may be repeated", Into: &s.Listen},
		{Name: "public", Help: "allow listening on addresses that other machines can reach", Into: &s.Public},
		{
			Name: "readable", Help: "let everybody read the repositories that match `PATTERN`, such as open or team/*; may be repeated",
			Into: &s.Readable,
		},
		{Name: "status", Help: "serve health, readiness and metrics over HTTP at `IP:PORT` (default: off)", Into: &s.Status},
		{Name: "status_token", Help: "show names in metrics to clients with the token in `FILE`", Into: &s.StatusTokenFile, IsPath: true},
		{Name: "gateway", Help: "serve web pages and the JSON API at `IP:PORT` (default: off)", Into: &s.Gateway},
		{
			Name: "gateway_names", Help: "accept HTTP requests for the host `NAME`, as sent by a reverse proxy; may be repeated (default: this machine's names)", Into: &s.GatewayNames,
		},
		{
			Name: "proxies", Help: "trust X-Forwarded-For from a proxy at `IP`, or in a range such as 10.0.0.0/8; may be repeated", Into: &s.Proxies,
		},
		{
			Name: "origins", Help: "let pages of the site `URL`, such as https://app.example.org, use the gateway's API; may be repeated",
			Into: &s.Origins,
		},
		{
			Name: "http_certificate", Help: "use the TLS certificate in `FILE` for HTTP beyond this machine (default: self-signed)",
			Into: &s.HTTPCertificate, IsPath: true,
		},
		{Name: "http_key", Help: "read the key of the HTTP certificate from `FILE`", Into: &s.HTTPKey, IsPath: true},
		{Name: "http_clear", Help: "serve HTTP to other machines without TLS, for a proxy that adds it", Into: &s.HTTPClear},
		{Name: "postgres", Help: "serve Postgres clients at `IP:PORT` (default: off)", Into: &s.Postgres},
		{
			Name: "postgres_certificate", Help: "use the TLS certificate in `FILE` for Postgres (default: self-signed)",
			Into: &s.PostgresCertificate, IsPath: true,
		},
		{Name: "postgres_key", Help: "read the key of the Postgres certificate from `FILE`", Into: &s.PostgresKey, IsPath: true},
		{Name: "postgres_clear", Help: "let Postgres clients on other machines send tokens without TLS", Into: &s.PostgresClear},
		{Name: "ethereum", Help: "serve Ethereum JSON-RPC at `IP:PORT` (default: off)", Into: &s.Ethereum},
		{
			Name: "ethereum_dev", Help: "give `REPOSITORY` a branch dev with funded accounts, open to everyone on this machine without a token", Into: &s.EthereumDev,
		},
		{Name: "ready_file", Help: "write the addresses as JSON to `FILE` when ready", Into: &s.ReadyFile, IsPath: true},
		{Name: "log_format", Help: "write the log to stderr in `FORMAT`: text or json", Into: &s.LogFormat},
		{Name: "log_level", Help: "log from `LEVEL` up: debug, info, warn or error", Into: &s.LogLevel},
		{Name: "open_repositories", Help: "keep at most `N` repositories open", Into: &s.OpenRepositories},
		{
			Name: "conversations", Help: "serve at most `N` peer requests at once, and as many Postgres clients",
			Into: &s.Conversations,
		},
		{Name: "push_bytes", Help: "accept at most `N` bytes in one push", Into: &s.PushBytes},
		{Name: "stop_wait", Help: "when asked to stop, wait at most `DURATION` for work in progress", Into: &s.StopWait},
	}
	all = append(all, s.topologySettings()...)
	all = append(all, s.Workers.settings()...)
	for _, each := range s.Services {
		if c, ok := each.(service.Configurable); ok {
			all = append(all, c.Settings()...)
		}
	}
	return all
}

// ErrBadSetting is returned for a setting that is unknown or invalid.
var ErrBadSetting = setting.ErrBad

// List returns the settings with their defaults.
func List() []setting.Setting {
	s := Defaults()
	return s.settings()
}

// Sources lists the places from which the daemon reads its settings; see [setting.Sources].
type Sources = setting.Sources

// Load reads the settings. Options override the environment, which overrides the file, which overrides the
// defaults. The error wraps ErrBadSetting.
func Load(from Sources) (Settings, []setting.Setting, error) {
	s := Defaults()
	all := s.settings()
	if err := setting.Load(all, from); err != nil {
		return s, nil, err
	}
	return s, all, s.check()
}

// Paths returns pointers to the settings that name a file, so that the caller can make them absolute. The
// root is not included.
func (s *Settings) Paths() []*string {
	var paths []*string
	for _, each := range s.settings() {
		if path, ok := each.Into.(*string); ok && each.IsPath && *path != "" {
			paths = append(paths, path)
		}
	}
	return paths
}

// check returns an error for the first invalid setting.
func (s Settings) check() error {
	switch {
	case s.LogFormat != "text" && s.LogFormat != "json":
		return fmt.Errorf("log_format: %w: it must be text or json", ErrBadSetting)
	case s.OpenRepositories < 1 || s.Conversations < 1 || s.PushBytes < 1:
		return fmt.Errorf("%w: open_repositories, conversations and push_bytes must be at least 1", ErrBadSetting)
	case (s.PostgresCertificate == "") != (s.PostgresKey == ""):
		return fmt.Errorf("%w: postgres_certificate and postgres_key must be set together", ErrBadSetting)
	case (s.HTTPCertificate == "") != (s.HTTPKey == ""):
		return fmt.Errorf("%w: http_certificate and http_key must be set together", ErrBadSetting)
	case s.HTTPClear && s.HTTPCertificate != "":
		return fmt.Errorf("http_clear: %w: it cannot be combined with http_certificate", ErrBadSetting)
	case s.EthereumDev != "" && s.Ethereum == "":
		return fmt.Errorf("ethereum_dev: %w: it needs an address, as in --ethereum 127.0.0.1:8545", ErrBadSetting)
	case s.EthereumDev != "" && (s.Public || len(s.GatewayNames)+len(s.Proxies) > 0):
		return fmt.Errorf("ethereum_dev: %w: it is for this machine only, and cannot be combined with public, gateway_names or proxies",
			ErrBadSetting)
	case s.StopWait < 0:
		return fmt.Errorf("stop_wait: %w: it must not be negative", ErrBadSetting)
	}
	if _, err := bytesize.Parse(s.StoreCache); err != nil {
		return setting.Invalidf("store_cache", "%v", err)
	}
	if _, err := s.level(); err != nil {
		return err
	}
	if _, err := gateway.ParseOrigins(s.Origins); err != nil {
		return setting.Invalidf("origins", "%v", err)
	}
	if _, err := s.proxies(); err != nil {
		return err
	}
	if _, err := s.topology(); err != nil {
		return err
	}
	if err := s.Workers.check(); err != nil {
		return err
	}
	for _, each := range s.Services {
		if c, ok := each.(service.Configurable); ok {
			if err := c.Check(); err != nil {
				return err
			}
		}
	}
	return checkPatterns(s.Readable)
}

// proxies parses the setting "proxies" as address ranges.
func (s Settings) proxies() ([]netip.Prefix, error) {
	var out []netip.Prefix
	for _, typed := range s.Proxies {
		at, err := netip.ParsePrefix(typed)
		if one, oneErr := netip.ParseAddr(typed); oneErr == nil {
			at, err = netip.PrefixFrom(one, one.BitLen()), nil
		}
		if err != nil {
			return nil, fmt.Errorf("proxies: %w: %q is not an IP address or range", ErrBadSetting, typed)
		}
		out = append(out, at)
	}
	return out, nil
}

func (s Settings) level() (slog.Level, error) {
	var l slog.Level
	if err := l.UnmarshalText([]byte(s.LogLevel)); err != nil {
		return 0, fmt.Errorf("log_level: %w: it must be debug, info, warn or error", ErrBadSetting)
	}
	return l, nil
}
