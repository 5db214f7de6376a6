package daemon

import (
	"context"
	"errors"
	"time"

	"aergo/server/ethereum"
	"aergo/server/gateway"
)

// ethereumFolder is the folder, among the daemon's own files, that holds the index of receipts.
const ethereumFolder = "ethereum"

// ethereumListener serves Ethereum's JSON-RPC interface.
type ethereumListener struct {
	server *ethereum.Server
	web    *webServer
}

// startEthereum starts serving Ethereum's JSON-RPC interface, if the settings ask for it. Its clients have
// the same rights and limits as the gateway's.
func (d *Daemon) startEthereum() (err error) {
	s := d.opts.Settings
	if s.Ethereum == "" {
		return nil
	}
	opts := ethereum.Options{
		Repositories: gatewayRepos{d}, Access: gatewayRepos{d}, Hosts: s.hosts(), Development: s.EthereumDev,
		Index: FolderOf(s.Root, ethereumFolder), Cipher: d.cipher, Program: d.opts.Program, Log: d.log, UseAs: d.hosting.UseAs,
	}
	if opts.Proxies, err = s.proxies(); err != nil {
		return err
	}
	if opts.Origins, err = gateway.ParseOrigins(s.Origins); err != nil {
		return err
	}

	server, err := ethereum.New(d.hosting.ctx, opts)
	if err != nil {
		return err
	}
	d.hosting.OnChange(func(context.Context, string) { server.Changed() })
	d.ethereum = &ethereumListener{server: server}
	d.ethereum.web, err = d.startWeb("ethereum", s.Ethereum, server.HTTP())
	return err
}

func (p *ethereumListener) stop(ctx context.Context) error {
	if p == nil {
		return nil
	}
	err := p.server.Close() // this ends the open requests

	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return errors.Join(err, p.web.stop(ctx))
}

// EthereumURL returns the base URL for Ethereum tools, without repository and branch, or "" if there is none.
func (d *Daemon) EthereumURL() string {
	if d.ethereum == nil {
		return ""
	}
	return d.ethereum.web.url()
}
