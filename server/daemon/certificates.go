package daemon

import (
	"crypto/tls"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/internal/ownaddress"
	"aergo/internal/problem"
	"aergo/repo/durable"
	"aergo/server/certificate"
)

// loadCertificate loads the operator's certificate or, if path is empty, the daemon's own for a kind of port,
// which is valid for hosts.
func (d *Daemon) loadCertificate(path, keyPath, kind string, hosts []string) (tls.Certificate, error) {
	if path != "" {
		return d.readCertificate(path, keyPath)
	}

	own := filepath.Join(d.opts.Settings.Root, ownFolder)
	name, keyName := kind+".crt", kind+".key"
	path, keyPath = filepath.Join(own, name), filepath.Join(own, keyName)
	kept, err := d.readCertificate(path, keyPath)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return kept, err
	}
	if err == nil && !slices.ContainsFunc(hosts, func(host string) bool { return kept.Leaf.VerifyHostname(host) != nil }) {
		return kept, nil
	}

	made, key, err := certificate.NewPEM(hosts...)
	if err != nil {
		return kept, err
	}
	// The old certificate goes first and the new one comes last, so that none exists without its key.
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return kept, err
	}
	if err := durable.Replace(durable.Disk(own), keyName, d.cipher.Encrypt(key), 0o600); err != nil {
		return kept, err
	}
	if err := durable.Replace(durable.Disk(own), name, made, 0o644); err != nil {
		return kept, err
	}
	return d.readCertificate(path, keyPath)
}

func (d *Daemon) readCertificate(path, keyPath string) (tls.Certificate, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := os.ReadFile(keyPath)
	if err == nil {
		key, err = d.cipher.Decrypt(key)
	}
	if err != nil {
		return tls.Certificate{}, err
	}

	pair, err := tls.X509KeyPair(text, key)
	if err != nil {
		return pair, problem.Usagef("give a certificate and its key, both as PEM files", "%s and %s: %v", path, keyPath, err)
	}
	return pair, nil
}

// certifiedHosts returns the names or addresses by which clients reach the daemon's HTTP ports. The status
// port adds none, since the address of a container changes with each start, and so would the certificate.
func (s Settings) certifiedHosts() []string {
	hosts := lists.Map(s.GatewayNames, func(name string) string { return strings.Trim(name, "[]") })
	if len(hosts) > 0 {
		return hosts
	}

	for _, typed := range []string{s.Gateway, s.Ethereum} {
		at, err := netip.ParseAddrPort(typed)
		if err != nil {
			continue // the port is off, or listen refuses it
		}
		if !at.Addr().IsUnspecified() {
			hosts = append(hosts, at.Addr().WithZone("").String())
		} else if ip, ok := ownaddress.Find(); ok {
			hosts = append(hosts, ip.String())
		}
	}
	return hosts
}

// Fingerprint returns the fingerprint of the self-signed certificate of the daemon's HTTP ports, or "" if
// they use none.
func (d *Daemon) Fingerprint() string { return d.fingerprint }
