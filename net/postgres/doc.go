// Package postgres answers clients that speak version 3 of Postgres' protocol: its simple and extended queries, portals,
// COPY and cancel, with or without TLS.
//
// A statement is a command about the connection (package command), a query about the catalog, or aergo's SQL once package
// catalog has translated it. The last kind runs in a transaction of package database, which holds no lock while a client
// thinks or reads. Answers go out as they are computed.
//
// The package opens no repository and knows nobody's rights: Options.Connect does. It never asks for a password on a
// connection from another machine that has no TLS, unless Options.Clear says so.
package postgres
