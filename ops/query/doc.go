// Package query reads rows, schemas and history at any revision.
//
// It changes nothing and waits for no lock.
package query
