// Package query reads rows, schemas and history at any revision.
//
// It never modifies the repository and takes no lock.
package query
