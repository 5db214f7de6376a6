// Package postgres serves clients that speak version 3 of the Postgres protocol: simple and extended
// queries, portals, COPY and cancel requests, with or without TLS.
//
// A statement is a command about the connection (package command), or a query or change that package pgquery
// runs on the tables of package pgtable and on the catalog. It runs in a transaction of package database,
// which holds no lock while a client thinks or reads. Answers go out as they are computed.
//
// The package opens no repository and knows nobody's rights: Options.Connect does both. It never asks
// another machine for a password without TLS, unless Options.Clear allows it.
package postgres
