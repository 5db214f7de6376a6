// Package postgres serves clients that speak version 3 of the Postgres protocol: simple and extended queries,
// portals, COPY and cancel requests, with or without TLS.
//
// A statement is either a command about the connection (package command), or a query or change. Package
// pgquery runs queries and changes on the tables of package pgtable and on the catalog. A statement runs in a
// transaction of package database, which holds no lock while the server waits for the client. Results are
// sent as they are computed.
//
// The package neither opens repositories nor checks permissions: Options.Connect does both. It never asks a
// client on another machine for a password without TLS, unless Options.Clear allows it.
package postgres
