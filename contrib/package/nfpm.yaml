# Describes the .deb and the .rpm. contrib/package/build sets the variables, and puts the files into the folder in which
# it runs nfpm.
name: aergo
arch: ${ARCH}
version: ${VERSION}
section: database
priority: optional
maintainer: The authors of aergo <aergo@localhost>
description: |
  version control for tables that several people change
  Clone, edit, commit, merge, pull and push as with git, but by rows and cells.
  Every change is signed by its author, and every copy can check all of them.
license: Apache-2.0 AND LGPL-3.0-or-later
rpm:
  buildhost: localhost
  summary: version control for tables that several people change
scripts:
  postinstall: after-install
  preremove: before-remove
contents:
  - src: aergo
    dst: /usr/bin/aergo
    file_info: {mode: 0755}
  - src: aergo-evm
    dst: /usr/bin/aergo-evm
    file_info: {mode: 0755}
  - src: aergo-fabric
    dst: /usr/bin/aergo-fabric
    file_info: {mode: 0755}
  - src: doc
    dst: /usr/share/doc/aergo
    type: tree
  - src: man1/*
    dst: /usr/share/man/man1/
  - src: man7/*
    dst: /usr/share/man/man7/
  - src: completions/bash
    dst: /usr/share/bash-completion/completions/aergo
  - src: completions/fish
    dst: /usr/share/fish/vendor_completions.d/aergo.fish
  - src: completions/zsh
    dst: /usr/share/zsh/vendor-completions/_aergo
    packager: deb
  - src: completions/zsh
    dst: /usr/share/zsh/site-functions/_aergo
    packager: rpm
  - src: aergo.service
    dst: /usr/lib/systemd/system/aergo.service
  - src: sysusers.conf
    dst: /usr/lib/sysusers.d/aergo.conf
  - src: daemon.toml
    dst: /etc/aergo/daemon.toml
    type: config|noreplace
